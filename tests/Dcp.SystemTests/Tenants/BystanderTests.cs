using System.Globalization;
using Dcp.SystemTests.Isolation;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Tenants;

/// <summary>
/// One of 1,000 tenants inserts, reads its ids, listens and prepares. Whatever a neighbor does meanwhile, it gets no
/// error, waits for no lock, locks only its own sequence, and causes a bounded number of statements.
/// </summary>
public sealed class BystanderTests(BystanderTests.TenantDatabase tenants) : IClassFixture<BystanderTests.TenantDatabase>
{
    private const int RoundCount = 12;

    /// <summary>The heap under capacity.md's limit for 2,000 tables and 20,000 equal functions.</summary>
    private const int HeapMegabytes = 117;

    /// <summary>A round has 11 statements of the clients' own. dcp adds restores, discards and reads.</summary>
    private const int MaxStatementsPerRound = 45;

    private static readonly Dictionary<string, string[]> s_neighbors = new()
    {
        ["calls lastval"] = ["begin", "insert into t2.orders default values", "select lastval()"],
        ["indexes a temporary table"] = ["create temp table items(n int)", "create index on items(n)"],
        ["migrates"] =
        [
            "begin",
            "set local search_path = t2",
            "create index on items(order_id)",
            "alter table items add note text",
            "alter sequence orders_id_seq as bigint",
            "create function touch() returns trigger language plpgsql as 'begin return new; end'",
            "create trigger touch before insert on items for each row execute function touch()",
            "drop table t3.items; create table t3.items(id serial, order_id int)",
            "create schema fresh create table orders(id serial primary key)",
            "create table fresh.items(id int, order_id int references fresh.orders)",
            "create sequence fresh.items_id_seq",
            "alter table only fresh.items alter id set default nextval('fresh.items_id_seq'::regclass)",
        ],
    };

    public static TheoryData<string> Neighbors => [.. s_neighbors.Keys];

    [Theory]
    [MemberData(nameof(Neighbors))]
    public async Task A_tenant_does_not_pay_for_a_neighbor_that(string action)
    {
        await using CountingRelay relay = new(tenants.Server.Port);
        await using var pooler = await StartAsync(relay);
        using var neighbor = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        foreach (var sql in s_neighbors[action])
            Assert.DoesNotContain(await neighbor.QueryAsync(sql), row =>
                row.StartsWith("error", StringComparison.Ordinal)
            );

        await AssertUndisturbedAsync(pooler, relay);
        await neighbor.QueryAsync("rollback");
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task A_tenant_does_not_wait_for_a_neighbor_to_read_a_burst(bool readsSlowly)
    {
        const int burstCount = 3000;
        await using CountingRelay relay = new(tenants.Server.Port);
        await using var pooler = await StartAsync(relay);
        await using var listener = await pooler.ConnectAsync("app", Users.Admin);
        await using var sender = await pooler.ConnectAsync("app", Users.Admin);
        var receivedCount = 0;
        listener.Notification += (_, _) => receivedCount++;
        await listener.ExecuteAsync("listen burst");

        // 21 MB are more than the sockets hold. The neighbor reads most of them only after the tenant has finished.
        await sender.ExecuteAsync(
            $"select pg_notify('burst', lpad(n::text, 7000)) from generate_series(1, {burstCount}) n"
        );
        await AssertUndisturbedAsync(pooler, relay, betweenRounds: readsSlowly ? () => ReceiveAsync(listener) : null);

        while (receivedCount < burstCount)
            await ReceiveAsync(listener);
    }

    /// <summary>
    /// A restore shares its event loop with other tenants. Ten times its size would cost a hundred times the CPU if the
    /// cost were quadratic, so the bound leaves room for a busy machine and a coarse clock.
    /// </summary>
    [Fact]
    public async Task A_tenant_does_not_pay_for_a_restore_whose_cost_grows_only_with_its_size()
    {
        var (usual, large) = (await RestoreAsync(500), await RestoreAsync(5000));

        Assert.True(
            large < 25 * (usual + TimeSpan.FromMilliseconds(20)),
            $"dcp used {usual} of CPU, and {large} for ten times the tables."
        );
    }

    /// <summary>Sends what pg_restore -1 does, and returns dcp's CPU time for that.</summary>
    private async Task<TimeSpan> RestoreAsync(int tableCount)
    {
        await using CountingRelay relay = new(tenants.Server.Port);
        await using var pooler = await StartAsync(relay);
        await using var neighbor = await pooler.ConnectAsync("app", Users.Admin);
        await neighbor.ExecuteAsync("BEGIN; CREATE SCHEMA restored");
        var before = Processes.GetCpuTime(pooler.Pid);
        for (var i = 0; i < tableCount; i++)
        {
            await neighbor.ExecuteAsync($"CREATE TABLE restored.r{i} (id integer)");
            await neighbor.ExecuteAsync($"ALTER TABLE restored.r{i} OWNER TO {Users.Trust}");
        }

        var used = Processes.GetCpuTime(pooler.Pid) - before;
        await AssertUndisturbedAsync(pooler, relay);
        await neighbor.ExecuteAsync("ROLLBACK");
        return used;
    }

    private static async Task ReceiveAsync(NpgsqlConnection listener) =>
        Assert.True(await listener.WaitAsync(TimeSpan.FromMinutes(1)));

    private async Task<PoolerProcess> StartAsync(CountingRelay relay)
    {
        var config = PoolerConfig.For(tenants.Server, ("default_pool_size", 2), ("server_tls_sslmode", "disable"));
        config.Databases["app"] = $"host=127.0.0.1 port={relay.Port}";
        var pooler = await DcpProcess.StartWithHeapLimitAsync(config.WithoutBackgroundWork(), HeapMegabytes);

        // One failed call starts the tracking. A read needs no other statement once dcp has the catalog.
        using var visitor = await RawClient.LogInAsync(pooler.Port, "app", Users.Admin);
        await visitor.QueryAsync("select lastval()");
        await Eventually.TrueAsync(async () =>
        {
            relay.ReadAndResetCounts();
            await visitor.QueryAsync("select 1");
            await visitor.QueryAsync("select 1");
            return relay.ReadAndResetCounts().Statements == 2;
        });
        return pooler;
    }

    private async Task AssertUndisturbedAsync(
        PoolerProcess pooler,
        CountingRelay relay,
        Func<Task>? betweenRounds = null
    )
    {
        await using var tenant = await pooler.ConnectAsync("app", Users.Admin);
        await using var other = await pooler.ConnectAsync("app", Users.Admin);
        List<string> notifications = [];
        tenant.Notification += (_, notification) => notifications.Add(notification.Payload);
        await tenant.ExecuteAsync("set search_path = t900; listen orders");
        await using NpgsqlCommand insert = new("insert into orders default values returning id::text", tenant);
        await insert.PrepareAsync();
        var logLength = (await ReadLogAsync()).Length;
        relay.ReadAndResetCounts();

        for (var round = 0; round < RoundCount; round++)
        {
            var id = await insert.ExecuteScalarAsync();
            var otherId = await other.ScalarAsync("insert into t901.orders default values returning id");
            Assert.Equal(id, await tenant.ScalarAsync("select lastval()"));
            Assert.Equal(
                id,
                await tenant.ScalarAsync(
                    "insert into items(order_id) values (currval('orders_id_seq')) returning order_id"
                )
            );
            Assert.Equal(otherId, await other.ScalarAsync("select currval('t901.orders_id_seq')"));

            await tenant.ExecuteAsync("begin");
            Assert.Equal(await insert.ExecuteScalarAsync(), await tenant.ScalarAsync("select lastval()"));
            Assert.Equal("orders_id_seq", await tenant.ScalarAsync(TenantSequenceTests.LockedSequencesSql));
            await tenant.ExecuteAsync("commit");

            await other.ExecuteAsync($"notify orders, '{round}'");
            while (notifications.Count <= round)
                await ReceiveAsync(tenant);
            if (betweenRounds is not null)
                await betweenRounds();
        }

        Assert.InRange(relay.ReadAndResetCounts().Statements, RoundCount, RoundCount * MaxStatementsPerRound);
        Assert.Equal(
            Enumerable.Range(0, RoundCount),
            notifications.Select(text => int.Parse(text, CultureInfo.InvariantCulture))
        );
        Assert.DoesNotMatch("ERROR:|still waiting for .* on relation", (await ReadLogAsync())[logLength..]);
    }

    /// <summary>The database's log, with everything that it has written so far.</summary>
    private async Task<string> ReadLogAsync()
    {
        var mark = $"{Guid.NewGuid()}";
        await using var admin = await tenants.Server.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync($"do $$begin raise log '{mark}'; end$$");
        await Eventually.TrueAsync(() => tenants.Server.Log.Contains(mark, StringComparison.Ordinal));
        return tenants.Server.Log;
    }

    /// <summary>A server that logs every wait for a lock, and has 1,000 equal schemas with functions.</summary>
    public sealed class TenantDatabase : IAsyncLifetime
    {
        internal PostgresServer Server { get; private set; } = null!;

        public async ValueTask InitializeAsync()
        {
            Dictionary<string, string> settings = new()
            {
                ["log_lock_waits"] = "on",
                ["deadlock_timeout"] = "1ms",
                ["autovacuum"] = "off",
                ["max_locks_per_transaction"] = "256",
            };
            Server = await PostgresServer.StartAsync(new() { Settings = settings });
            await using var admin = await Server.ConnectAsync("app", Users.Admin);
            for (var i = 1; i <= 1000; i++)
                await admin.ExecuteAsync(
                    $"create schema t{i} create table orders(id serial) create table items(id serial, order_id int)"
                );
            await TenantFunctions.CreateAsync(admin, schemaCount: 1000);
        }

        public ValueTask DisposeAsync() => Server.DisposeAsync();
    }
}
