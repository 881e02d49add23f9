using System.Collections.Concurrent;
using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Workload;
using Dcp.Workload;
using Dcp.Workload.Sampling;

namespace Dcp.SystemTests.Cockroach;

/// <summary>Places where CockroachDB differs from PostgreSQL, with the fake (which is not CockroachDB).</summary>
public sealed class QuirkTests(PostgresFixture postgres)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task Reads_work_while_a_schema_change_blocks_the_catalog()
    {
        var database = await CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync("begin; alter table orders add note text");
        using FakeCluster cluster = new(postgres.Port, new() { CatalogBlockingTable = "public.orders" });
        await using var pooler = await StartAsync(cluster, database);
        await using var client = await pooler.ConnectAsync();

        for (var i = 0; i < 3; i++)
            Assert.Equal("7", await client.ScalarAsync("select id from item"));
        Assert.DoesNotContain("query timeout", await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("v25.4.2")]
    [InlineData("v26.3.0")]
    public async Task At_most_one_new_client_gets_a_statement_from_before_a_migration(string version)
    {
        var database = await CreateDatabaseAsync();
        using FakeCluster cluster = new(postgres.Port, new() { NodeCount = 1, Version = version });
        await using var pooler = await StartAsync(cluster, database, "transaction_state=ignore");
        using SharedTempDirectory files = new();
        await File.WriteAllTextAsync(files["read.sql"], "select * from item", Cancellation);
        string[] arguments =
        [
            "-n",
            "-Mprepared",
            "-t1",
            "-f",
            files["read.sql"],
            FlightsFixture.GetUri(pooler.Port, "app"),
        ];
        (await Tool.PgbenchAsync(arguments)).EnsureSuccess();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync("alter table item add name text");

        await Tool.PgbenchAsync(arguments);

        (await Tool.PgbenchAsync(arguments)).EnsureSuccess();
    }

    [Fact]
    public async Task Asking_for_the_version_costs_no_reset()
    {
        ConcurrentQueue<string> sent = [];
        using FakeCluster cluster = new(
            postgres.Port,
            new()
            {
                Admit = (_, sql) =>
                {
                    sent.Enqueue(sql);
                    return true;
                },
            }
        );
        await using var pooler = await StartAsync(cluster, await CreateDatabaseAsync());

        for (var i = 0; i < 3; i++)
            (await Tool.PsqlAsync(FlightsFixture.GetUri(pooler.Port, "app"), "select version()")).EnsureSuccess();

        Assert.Equal(3, sent.Count(sql => sql == "select version()"));
        Assert.DoesNotMatch("RESET ALL|pg_cursors", string.Concat(sent));
    }

    [Theory]
    [InlineData("select id from item AS OF SYSTEM TIME '-10s';", false, false)]
    [InlineData("select id from item as of system time '-10s'", true, false)]
    [InlineData("select id from item /* as of system time */", false, true)]
    public async Task Only_a_historical_read_is_repeated_outside_a_block(string read, bool isExtended, bool usesBlock)
    {
        var (attempts, blocks) = (0, 0);
        using FakeCluster cluster = new(postgres.Port, new() { Admit = IsolateFirstNode });
        var database = await CreateDatabaseAsync();
        await using var pooler = await StartAsync(cluster, database, "on_marked_down=shutdown-sessions inter=100");
        await using var client = await pooler.ConnectAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync("begin; lock item");

        var readTask = ReadAsync();
        await Eventually.TrueAsync(() => readTask.IsCompleted || Volatile.Read(ref attempts) == 2);
        await admin.ExecuteAsync("commit");

        Assert.Equal(("7", 2, usesBlock), (await readTask, attempts, blocks > 0));

        async Task<string?> ReadAsync() =>
            isExtended
                ? await client.ScalarAsync(read)
                : (await Tool.PsqlAsync(FlightsFixture.GetUri(pooler.Port, "app"), read)).EnsureSuccess().Output.Trim();

        bool IsolateFirstNode(FakeNode node, string sql)
        {
            if (sql == "BEGIN READ ONLY")
                Interlocked.Increment(ref blocks);
            if (sql == read && Interlocked.Increment(ref attempts) == 1)
                node.IsPartitioned = true;
            return true;
        }
    }

    /// <summary>A table in PostgreSQL stands for the view, with the columns of 26.3 or of earlier versions.</summary>
    [Theory]
    [InlineData("jsonb_build_object('query', text, 'db', current_database()) as metadata")]
    [InlineData("'{}'::jsonb as metadata, text as query, current_database() as database")]
    public async Task Only_the_workload_s_statement_statistics_are_read(string columns)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync(
            "create table stats (app_name text, text text, statistics jsonb); create schema crdb_internal; "
                + $"create view crdb_internal.statement_statistics as select app_name, statistics, {columns} from stats"
        );
        var uri = PostgresUri.Parse(FlightsFixture.GetUri(postgres.Port, database, Users.Admin));
        await using CockroachStatements source = new(new(uri, null, preparesStatements: false), "flights");
        await source.ReadAsync(new Dictionary<string, double>(), Cancellation);
        await admin.ExecuteAsync(
            """
            insert into stats select name, 'TABLE ' || name,
                '{"statistics": {"cnt": 4, "svcLat": {"mean": 0.5}, "numRows": {"mean": 2}}}'
            from unnest(array['flights', 'billing']) as name
            """
        );

        await source.FinishAsync(Cancellation);

        Assert.Equal(new("TABLE flights", 4, 2000, 8, 0), Assert.Single(source.Statements));
    }

    private async Task<string> CreateDatabaseAsync()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        await admin.ExecuteAsync(
            "create table item as select 7 as id; create table orders (); grant select on item, orders to public"
        );
        return database;
    }

    private Task<PoolerProcess> StartAsync(FakeCluster cluster, string database, string options = "")
    {
        var config = PoolerConfig.For(postgres.Server, ("pool_mode", "transaction"), ("server_audit_delay", 3600));
        config.Databases["app"] = $"{cluster.EntryOptions} dbname={database} pool_size=1 {options}";
        return DcpProcess.StartAsync(config);
    }
}
