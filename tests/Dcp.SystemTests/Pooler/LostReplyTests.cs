using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>A proxy behind dcp delivers a request and loses its reply. No write may be applied twice.</summary>
public sealed class LostReplyTests(PostgresFixture postgres)
{
    private const string Schema = """
        create table log (entry int);
        create table target (n int); insert into target values (1);
        create function charge() returns boolean language sql volatile
            begin atomic insert into log values (1) returning true; end;
        create function charge(a int, b text) returns boolean language sql as 'select charge()';
        create function alert() returns void language plpgsql as 'begin notify news; end';
        create type token as (n int);
        create function to_token(int) returns token language plpgsql
            as 'begin insert into log values (1); return row($1); end';
        create sequence numbers;
        """;

    private const string SleepSql = "select count(pg_sleep(60)) from target";

    private const string CountWritesSql =
        "select (select count(*) from log) + (select last_value * is_called::int from numbers)";

    [Theory]
    [InlineData("", "insert into log select n from target", 1)]
    [InlineData("create view paid as select charge()", "select * from paid, target", 1)]
    [InlineData("create view counted as select nextval('numbers')", "select * from counted, target", 1)]
    [InlineData("create view noisy as select pg_notify('news', '')::text", "select * from noisy, target", 0)]
    [InlineData("create view noisy as select alert()::text", "select * from noisy, target", 0)]
    [InlineData(
        "create operator <!> (leftarg = int, rightarg = text, function = charge)",
        "select n <!> 'a' from target",
        1
    )]
    [InlineData("create cast (int as token) with function to_token", "select n::token::text from target", 1)]
    [InlineData(
        "alter table target enable row level security, force row level security; create policy paid on target using (charge())",
        "select n from target",
        1
    )]
    public async Task A_statement_that_writes_is_not_sent_again(string definition, string sql, int writeCount)
    {
        await using var setup = await Setup.StartAsync(postgres, definition);

        var error = await Assert.ThrowsAsync<PostgresException>(() => setup.ExecuteWithLostReplyAsync(sql));

        Assert.Equal(
            ("08007", "server conn crashed? (outcome unknown, may have committed)"),
            (error.SqlState, error.MessageText)
        );
        Assert.Equal($"{writeCount}", await setup.Direct.ScalarAsync(CountWritesSql));
    }

    [Fact]
    public async Task The_database_refuses_a_second_write_that_the_analysis_has_missed()
    {
        await using var setup = await Setup.StartAsync(postgres, "create view quiet as select 1 as one");

        // dcp notices this only at its next refresh.
        await setup.Direct.ExecuteAsync("create or replace view quiet as select charge()::int as one");

        var error = await Assert.ThrowsAsync<PostgresException>(() =>
            setup.ExecuteWithLostReplyAsync("select one from quiet, target")
        );

        Assert.Equal("08007", error.SqlState);
        Assert.Equal("1", await setup.Direct.ScalarAsync(CountWritesSql));
    }

    [Fact]
    public async Task A_call_is_not_repeated_if_its_function_has_just_begun_to_write()
    {
        await using var setup = await Setup.StartAsync(
            postgres,
            "create function quiet() returns int language sql stable as 'select 1'"
        );

        // A stable function may call a volatile one.
        await setup.Direct.ExecuteAsync(
            "create or replace function quiet() returns int language sql stable as 'select charge()::int'"
        );

        var error = await Assert.ThrowsAsync<PostgresException>(() =>
            setup.ExecuteWithLostReplyAsync("select quiet() from target")
        );

        Assert.Equal("08007", error.SqlState);
        Assert.Equal("1", await setup.Direct.ScalarAsync(CountWritesSql));
    }

    [Fact]
    public async Task A_read_is_repeated_and_the_next_statement_may_write()
    {
        await using var setup = await Setup.StartAsync(postgres, "");

        Assert.Equal("1", await setup.ExecuteWithLostReplyAsync("select n from target"));

        Assert.Equal(1, await setup.Client.ExecuteAsync("insert into log values (1)"));
        Assert.Equal("1", await setup.Direct.ScalarAsync(CountWritesSql));
    }

    [Fact]
    public async Task A_read_of_a_client_with_a_seed_is_repeated_with_that_seed()
    {
        await using var setup = await Setup.StartAsync(postgres, "");
        await setup.Direct.ExecuteAsync("select setseed(0.25)");
        await setup.Client.ExecuteAsync("select setseed(0.25)");

        Assert.Equal(
            await setup.Direct.ScalarAsync("select random()::text"),
            await setup.ExecuteWithLostReplyAsync("select random()::text from target")
        );
    }

    [Fact]
    public async Task A_long_read_is_canceled_on_its_lost_server_and_repeated()
    {
        await using var setup = await Setup.StartAsync(postgres, "");
        var readTask = setup.Client.ScalarAsync(SleepSql);
        await setup.Direct.WaitUntilSleepingAsync(setup.Direct.Database);
        await setup.Direct.ExecuteAsync("delete from target");

        setup.Relay.CloseConnections();

        Assert.Equal("0", await readTask);
    }

    /// <summary>A stopped process looks like a crashed one that a busy postmaster has not noticed yet.</summary>
    [Fact]
    public async Task A_read_is_not_repeated_while_its_process_may_have_crashed()
    {
        await using var setup = await Setup.StartAsync(postgres, "");
        var pid = int.Parse((await setup.Client.ScalarAsync("select pg_backend_pid()"))!);
        var readTask = setup.Client.ScalarAsync(SleepSql);
        await setup.Direct.WaitUntilSleepingAsync(setup.Direct.Database);
        await setup.Direct.ExecuteAsync("delete from target");

        Signals.Send(pid, Signals.Stop);
        setup.Relay.CloseConnections();
        var error = await Record.ExceptionAsync(() => readTask);
        Signals.Send(pid, Signals.Cont);

        Assert.Equal("08006", Assert.IsType<PostgresException>(error).SqlState);
    }

    private sealed record Setup(
        LossyRelay Relay,
        PoolerProcess Pooler,
        NpgsqlConnection Client,
        NpgsqlConnection Direct
    ) : IAsyncDisposable
    {
        internal static async Task<Setup> StartAsync(PostgresFixture postgres, string definition)
        {
            var database = await postgres.CreateDatabaseAsync();
            var direct = await postgres.ConnectAsync(database);
            var result = await Tool.PsqlAsync(
                $"host=127.0.0.1 port={postgres.Port} dbname={database} user={Users.Trust}",
                Schema + definition
            );
            Assert.Equal(0, result.ExitCode);
            LossyRelay relay = new(postgres.Port);
            PoolerConfig config = new();
            config.Databases["app"] = $"host=127.0.0.1 port={relay.Port} dbname={database} pool_size=1";
            var pooler = await DcpProcess.StartAsync(config);
            var client = await pooler.ConnectAsync("app", Users.Trust);

            // The catalog is read when a server is first released, and the next request waits for that.
            await client.ExecuteAsync("select 1");
            await client.ExecuteAsync("select 1");
            return new(relay, pooler, client, direct);
        }

        internal Task<string?> ExecuteWithLostReplyAsync(string sql)
        {
            Relay.LoseReplyTo(sql);
            return Client.ScalarAsync(sql);
        }

        public async ValueTask DisposeAsync()
        {
            await Client.DisposeAsync();
            await Direct.DisposeAsync();
            await Pooler.DisposeAsync();
            await Relay.DisposeAsync();
        }
    }
}
