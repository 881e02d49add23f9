using System.Buffers;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>currval and lastval work in a later transaction, and no client keeps a server for them.</summary>
public sealed class SequenceValueTests(PostgresFixture postgres)
{
    private const string InsertSql = "insert into orders default values returning id";

    private static readonly Dictionary<string, Request> s_reads = new()
    {
        ["PDO"] = Request.Query("SELECT LASTVAL()"),
        ["PDO with a name"] = Run("", "SELECT CURRVAL($1)", "orders_id_seq"),
        ["DBD::Pg"] = Run("", "SELECT pg_catalog.currval($1)", "\"public\".\"orders_id_seq\""),
        ["Rails"] = Request.Query("SELECT currval('public.orders_id_seq'::regclass) AS id"),
        ["among other reads"] = Request.Query("begin; select lastval(); select 1 where false; commit"),
        ["by table"] = Run("", "select currval(pg_get_serial_sequence($1, 'id'))", "orders"),
        ["in a condition"] = Request.Query(
            "select id from orders where id = lastval() and id = currval('orders_id_seq')"
        ),
        ["named"] = Request.Pipeline([Run("s", "select lastval()"), Request.Create("", 1, Send.Close("s"), Send.Sync)]),
        ["in a block"] = Request.Pipeline([
            Request.Query("begin"),
            Run("", "select lastval()"),
            Request.Query("commit"),
        ]),
    };

    public static TheoryData<string> Reads => [.. s_reads.Keys];

    [Theory]
    [MemberData(nameof(Reads))]
    public async Task A_client_gets_its_value_after_others_have_written_on_the_only_server(string read)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 1);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        for (var round = 0; round < 20; round++)
        {
            // Like a PHP request, each round is a new client. The first one teaches the pool.
            using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
            var id = await client.QueryAsync(InsertSql);
            if (round > 0)
                await other.QueryAsync(InsertSql);

            Assert.Equal(id, await client.QueryAsync(s_reads[read]));
        }
    }

    [Theory]
    [MemberData(nameof(Reads))]
    public async Task The_first_call_works_in_a_transaction_on_another_server(string read)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 2, tracking: "always");
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await other.QueryAsync("begin");
        var id = await client.QueryAsync(InsertSql);
        await other.QueryAsync("commit");

        // The other client takes the server of the write, until the transaction has begun.
        await other.QueryAsync("begin; select 1");
        await client.QueryAsync("begin; select 1");
        await other.QueryAsync("commit");

        Assert.Equal(id, await client.QueryAsync(s_reads[read]));
    }

    [Theory]
    [InlineData("a: drop sequence tickets")]
    [InlineData("admin: drop sequence tickets")]
    [InlineData("admin: drop sequence tickets; create sequence tickets")]
    [InlineData("a: insert into orders values (7)\nadmin: drop sequence tickets")]
    [InlineData("a: revoke all on tickets from current_user")]
    [InlineData("a: begin; drop sequence tickets; rollback")]
    [InlineData("admin: alter sequence tickets rename to passes")]
    [InlineData("a: insert into orders values (7)\nadmin: drop table orders")]
    public Task Lastval_depends_on_its_sequence_as_on_a_direct_connection(string change) =>
        Scenario.AssertLikeDirectAsync(
            postgres.Server,
            $"""
            admin: grant all on schema public to {Users.Trust}; set role {Users.Trust}
            admin: create table orders(id serial); create sequence tickets start 50; create sequence others start 100
            a: {InsertSql}
            a: select nextval('tickets')
            a: select 'dcp has read the value by now'
            {change}
            b: select nextval('others')
            a: select lastval()
            b: select nextval('others')
            a: select lastval()»
            """,
            settings: ("track_sequences", "always")
        );

    [Fact]
    public async Task Lastval_of_a_dropped_sequence_fails_on_a_server_that_keeps_other_clients_values()
    {
        var database = await CreateDatabaseAsync("create sequence tickets; alter sequence orders_id_seq cache 100");
        await using var pooler = await StartAsync(poolSize: 1, tracking: "always");
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await other.QueryAsync(InsertSql);
        var id = await client.QueryAsync("select nextval('tickets')");
        await other.QueryAsync(InsertSql);
        Assert.Equal(id, await client.QueryAsync("select lastval()"));

        await admin.ExecuteAsync("drop sequence tickets");

        Assert.StartsWith("error 22P02", (await client.QueryAsync("select lastval()"))[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("truncate orders restart identity", "")]
    [InlineData("alter sequence orders_id_seq restart", "")]
    [InlineData("truncate orders restart identity", "begin")]
    public async Task A_restarted_sequence_that_repeats_a_servers_value_gives_no_earlier_one(
        string restartSql,
        string beginSql
    )
    {
        var database = await CreateDatabaseAsync("alter sequence orders_id_seq cache 100");
        await using var pooler = await StartAsync(poolSize: 1, tracking: "always");
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await other.QueryAsync(InsertSql);
        await client.QueryAsync(InsertSql);

        // A client whose own value is that number too loses nothing.
        for (var round = 0; round < 2; round++)
        {
            await admin.ExecuteAsync(restartSql);
            Assert.Equal(["1"], await other.QueryAsync(InsertSql));
            Assert.Equal(["1"], await other.QueryAsync("select lastval()"));
        }

        await admin.ExecuteAsync(restartSql);
        await client.QueryAsync(beginSql);
        Assert.Equal(["1"], await client.QueryAsync(InsertSql));

        Assert.StartsWith("error 55000", (await client.QueryAsync("select lastval()"))[0], StringComparison.Ordinal);
        await client.QueryAsync("rollback");
        Assert.StartsWith(
            "error",
            (await client.QueryAsync("select currval('orders_id_seq')"))[0],
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_user_that_may_not_read_a_sequences_file_number_keeps_its_values()
    {
        var database = await CreateDatabaseAsync(
            $"""
            alter sequence orders_id_seq cache 100;
            grant all on orders, orders_id_seq to {Users.Trust};
            revoke execute on function pg_relation_filenode from public
            """
        );
        await using var pooler = await StartAsync(poolSize: 1, tracking: "always");
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Trust);

        for (var round = 0; round < 3; round++)
        {
            var id = await client.QueryAsync(InsertSql);
            await other.QueryAsync(InsertSql);
            Assert.Equal(id, await client.QueryAsync("select currval('orders_id_seq')"));
        }
    }

    [Fact]
    public async Task A_value_survives_an_update_and_a_commit_but_no_discard()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 1);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        for (var round = 0; round < 6; round++)
        {
            await client.QueryAsync("begin");
            var id = await client.QueryAsync(InsertSql);
            foreach (var sql in (string[])["commit", "update orders set id = id"])
            {
                await client.QueryAsync(sql);
                if (round > 2)
                    await other.QueryAsync(InsertSql);
            }

            var response = await client.QueryAsync("select lastval()");
            if (round > 2)
                Assert.Equal(id, response);
        }

        await client.QueryAsync("select 1; discard sequences");
        Assert.StartsWith("error 55000", (await client.QueryAsync("select lastval()"))[0], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("create view v as select currval('orders_id_seq')", "table v")]
    [InlineData("create view v as select currval('orders_id_seq')", "select * from v where lastval() > 0")]
    [InlineData("create function f() returns int8 language sql as 'select lastval()'", "select f()")]
    [InlineData("create function f() returns int8 stable return currval('orders_id_seq')", "select f()")]
    [InlineData(
        "create table items(o int); "
            + "create function f() returns int language sql as 'insert into items values (lastval()) returning o'",
        "select f()"
    )]
    [InlineData(
        "create function f(sql text, out n int8) language plpgsql as 'begin execute sql into n; end'",
        "select f('select lastval()')"
    )]
    [InlineData(
        "create table items(o int default currval('orders_id_seq'))",
        "insert into items default values returning o"
    )]
    public async Task Stored_code_gets_the_client_s_own_value_or_none(string definition, string sql)
    {
        var database = await CreateDatabaseAsync(definition);
        await using var pooler = await StartAsync(poolSize: 1);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await client.QueryAsync(InsertSql);
        await other.QueryAsync(InsertSql);
        Assert.StartsWith("error 55000", (await client.QueryAsync(sql))[0], StringComparison.Ordinal);

        var id = await client.QueryAsync(InsertSql);
        Assert.Equal(id, await client.QueryAsync(sql));
    }

    [Fact]
    public async Task A_default_that_was_just_created_gets_no_other_client_s_value()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 1);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await other.QueryAsync($"create table items(o int default lastval()); {InsertSql}");

        var response = await client.QueryAsync("insert into items default values");

        Assert.StartsWith("error 55000", Assert.Single(response), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("update orders set id = id")]
    [InlineData("delete from orders where false")]
    [InlineData("begin; update orders set id = id")]
    [InlineData("begin; insert into orders values (0)")]
    [InlineData("begin; insert into orders select last_value from pg_sequences")]
    [InlineData("begin; select setval('orders_id_seq', 7, false)")]
    public async Task The_first_call_after_a_write_without_a_new_value_gets_no_other_client_s(string sql)
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 1);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await client.QueryAsync(InsertSql);
        await other.QueryAsync(InsertSql);
        await client.QueryAsync(sql);

        Assert.StartsWith("error 55000", (await client.QueryAsync("select lastval()"))[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_value_for_a_skipped_statement_does_not_reach_the_next_one()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 1);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        await client.QueryAsync("create table other(n int)");
        await client.QueryAsync(Request.Create("", 1, Send.Parse("s", "select lastval(), n from other"), Send.Sync));
        for (var i = 0; i < 2; i++)
        {
            await client.QueryAsync(InsertSql);
            await client.QueryAsync("select lastval()");
        }

        // The server has to parse the statement again, which fails.
        await client.QueryAsync("alter table other rename n to m; do $$ begin execute 'deallocate all'; end $$");
        await client.QueryAsync(InsertSql);
        await client.QueryAsync("begin; savepoint here");
        var response = await client.QueryAsync(Request.Create("", 1, Send.Bind("s"), Send.Execute, Send.Sync));
        Assert.StartsWith("error 42703", Assert.Single(response), StringComparison.Ordinal);
        await client.QueryAsync("rollback to here");

        Assert.Equal(["7"], await client.QueryAsync(Run("", "select 7")));
    }

    [Fact]
    public async Task A_pool_that_never_asks_pays_nothing_for_the_values()
    {
        var database = await CreateDatabaseAsync();
        await using CountingRelay relay = new(postgres.Port);
        await using var pooler = await StartBeforeAsync(relay, database);
        using var php = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var worker = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        for (var i = 0; i < 10; i++)
        {
            await php.QueryAsync(InsertSql);
            await worker.QueryAsync(InsertSql);
        }

        relay.ReadAndResetCounts();
        for (var i = 0; i < 10; i++)
            await (i % 2 == 0 ? worker : php).QueryAsync(InsertSql);

        Assert.Equal((10, 10), relay.ReadAndResetCounts());
    }

    [Fact]
    public async Task A_function_that_reads_the_value_of_its_own_write_needs_one_round_trip()
    {
        var database = await CreateDatabaseAsync(
            "create function f() returns int8 language plpgsql as "
                + "'begin insert into orders default values; return lastval(); end'"
        );
        await using CountingRelay relay = new(postgres.Port);
        await using var pooler = await StartBeforeAsync(relay, database);
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        for (var i = 0; i < 3; i++)
            await other.QueryAsync("select f()");
        relay.ReadAndResetCounts();

        Assert.Equal(["4"], await client.QueryAsync("select f()"));

        Assert.Equal(1, relay.ReadAndResetCounts().RoundTrips);
    }

    [Theory]
    [InlineData("select setval('orders_id_seq', 99)", "select lastval()", "99")]
    [InlineData("select setval('spare', 99)", "select lastval()", "1")]
    [InlineData("select 1", "insert into log select id from orders where id = lastval() returning n", "1")]
    [InlineData(
        "select 1",
        "select sum(b - a) from (select nextval('spare') a, currval('spare') b from generate_series(1, 3)) s",
        "0"
    )]
    [InlineData("select run('select set' || $$val('orders_id_seq', 99)$$)", "select currval('orders_id_seq')", "99")]
    [InlineData("begin\ninsert into late values (1)\nselect lastval()\ncommit", "select lastval()", "2")]
    [InlineData("create table other(n int)", "select currval('orders_id_seq')", "1")]
    public async Task A_value_follows_the_client_s_later_statements(string between, string read, string expected)
    {
        var database = await CreateDatabaseAsync(
            """
            create sequence spare; create table log(n int); create table late(n int);
            create function run(sql text) returns void language plpgsql as 'begin execute sql; end';
            create function audit() returns trigger language plpgsql
                as 'begin insert into orders default values; return null; end';
            create constraint trigger audit after insert on late initially deferred
                for each row execute function audit()
            """
        );
        await using var pooler = await StartAsync(poolSize: 1, tracking: "always");
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        foreach (var sql in (string[])["select nextval('spare')", InsertSql, between])
        {
            foreach (var request in sql.Split('\n'))
                await client.QueryAsync(request);
            await other.QueryAsync("select nextval('spare')");
        }

        Assert.Equal([expected], await client.QueryAsync(read));
    }

    [Fact]
    public async Task The_error_for_a_write_before_the_pool_s_first_call_names_the_setting()
    {
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(poolSize: 1);
        await using var client = await pooler.ConnectAsync(database, Users.Admin);
        await using var other = await pooler.ConnectAsync(database, Users.Admin);
        await client.ExecuteAsync(InsertSql);
        await other.ExecuteAsync(InsertSql);

        var error = await Assert.ThrowsAsync<Npgsql.PostgresException>(() => client.ScalarAsync("select lastval()"));

        Assert.Contains("track_sequences = always", error.Hint, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Values_and_their_tracking_survive_an_online_restart(bool staysConnected)
    {
        var database = await CreateDatabaseAsync();
        using SharedTempDirectory sockets = new();
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("unix_socket_dir", sockets.Path));
        await using var old = await DcpProcess.StartAsync(config);
        await using var first = await old.ConnectAsync(database, Users.Admin);
        await first.ExecuteAsync($"{InsertSql}; select lastval()");
        await first.ExecuteAsync(InsertSql);
        if (!staysConnected)
            await first.CloseAsync();

        await using var current = await DcpProcess.TakeOverAsync(config, old);
        await old.WaitForExitAsync();

        await using var second = await current.ConnectAsync(database, Users.Admin);
        await using var third = await current.ConnectAsync(database, Users.Admin);
        await second.ExecuteAsync(InsertSql);
        await third.ExecuteAsync(InsertSql);
        Assert.Equal("3", await second.ScalarAsync("select lastval()"));
        if (staysConnected)
            Assert.Equal("2 2", await first.ScalarAsync("select lastval() || ' ' || currval('orders_id_seq')"));
    }

    [Fact]
    public async Task A_prepared_statement_with_a_call_keeps_the_types_of_its_parameters()
    {
        var database = await CreateDatabaseAsync("create table lines(id int, amount int)");
        await using var pooler = await StartAsync(poolSize: 1, tracking: "always");
        using var client = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        using var other = await RawClient.LogInAsync(pooler.Port, database, Users.Admin);
        const string Sql = "insert into lines values (currval('orders_id_seq'), $1)";
        await client.QueryAsync(Request.Create(Sql, 1, Send.Parse("s", Sql), Send.Sync));
        await other.QueryAsync("alter table lines alter amount type real");
        await client.QueryAsync(InsertSql);
        await other.QueryAsync(InsertSql);

        var bindInteger = Send.BindWithFormats(
            "s",
            [1],
            [
                [0, 0, 0, 100],
            ],
            []
        );
        await client.QueryAsync(Request.Create(Sql, 1, bindInteger, Send.Execute, Send.Sync));

        Assert.Equal(["(1,100)"], await other.QueryAsync("select lines::text from lines"));
    }

    private static Request Run(string name, string sql, params string[] values) =>
        Request.Create(
            sql,
            1,
            (Action<IBufferWriter<byte>>[])[Send.Parse(name, sql), Send.Bind(name, values), Send.Execute, Send.Sync]
        );

    private Task<PoolerProcess> StartAsync(int poolSize, string tracking = "auto") =>
        DcpProcess.StartAsync(
            PoolerConfig.For(
                postgres.Server,
                ("default_pool_size", poolSize),
                ("server_round_robin", 1),
                ("track_sequences", tracking)
            )
        );

    private Task<PoolerProcess> StartBeforeAsync(CountingRelay relay, string database)
    {
        var config = PoolerConfig.For(postgres.Server, ("default_pool_size", 1), ("server_tls_sslmode", "disable"));
        config.Databases[database] = $"host=127.0.0.1 port={relay.Port}";
        return DcpProcess.StartAsync(config.WithoutBackgroundWork());
    }

    private async Task<string> CreateDatabaseAsync(string definition = "")
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync($"create table orders(id serial); {definition}");
        return database;
    }
}
