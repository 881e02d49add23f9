namespace Dcp.Tests.Simulation;

/// <summary>
/// Ten times the databases cost about ten times as much. The allocated bytes count the work, because they do not depend
/// on the machine, and a step that visits all databases nearly always allocates.
/// </summary>
public sealed class GrowthTests
{
    private const string Admin = "admin_users = alice\nmax_client_conn = 5000\n";

    [Theory]
    [InlineData("host=10.0.0.1 check=tcp inter=1s fall=1 rise=1")]
    [InlineData("host=10.0.0.1,10.0.0.2 check=tcp inter=1s fall=1 rise=1")]
    public Task An_outage_and_its_end_are_linear(string keys) =>
        AssertLinearAsync(async count =>
        {
            await using var world = World.Start(WithEntries(count, keys));
            world.AdvanceSeconds(3);
            return CountBytes(() =>
            {
                world.Database.Stop();
                world.AdvanceSeconds(3);
                Assert.Equal(count, CountUnreachable(world));
                world.Database.Start();
                world.AdvanceSeconds(3);
                Assert.Equal(0, CountUnreachable(world));
            });
        });

    [Theory]
    [InlineData("SHOW POOLS")]
    [InlineData("SHOW CLIENTS")]
    [InlineData("SHOW HISTOGRAMS")]
    [InlineData("SHOW STATS")]
    [InlineData("SHOW TARGETS")]
    [InlineData("RELOAD")]
    public Task A_command_is_linear(string command) =>
        AssertLinearAsync(async count =>
        {
            await using var world = StartWithClients(count);
            return CountBytes(() => world.Administer(command));
        });

    [Fact]
    public async Task An_outage_is_logged_once_but_listed_for_each_database()
    {
        await using var world = World.Start(WithEntries(20));
        world.Database.Stop();
        var clients = Enumerable.Range(0, 20).Select(i => world.BeginLogin("alice", $"d{i}")).ToList();
        world.AdvanceSeconds(20);
        Assert.Equal(20, CountUnreachable(world));
        Assert.Equal((1, 1), (world.Log.Count("Warning database"), CountFailedAttempts()));

        world.Database.Start();
        world.AdvanceSeconds(2);
        Assert.All(clients, client => Assert.True(client.IsLoggedIn));
        Assert.Equal((0, 1), (CountUnreachable(world), world.Log.Count("Information database")));

        int CountFailedAttempts() =>
            world.Log.Lines.Count(line =>
                line.StartsWith("Information S-", StringComparison.Ordinal)
                && line.Contains("closing because", StringComparison.Ordinal)
            );
    }

    [Fact]
    public async Task An_outage_of_several_hosts_logs_nothing_for_its_retries()
    {
        await using var world = World.Start(WithEntries(20, "host=10.0.0.1,10.0.0.2"));
        world.Database.Stop();
        for (var i = 0; i < 20; i++)
            world.BeginLogin("alice", $"d{i}");
        world.AdvanceSeconds(5);
        var count = world.Log.Count("Information S-");

        world.AdvanceSeconds(20);

        Assert.Equal(count, world.Log.Count("Information S-"));
    }

    [Fact]
    public async Task The_first_answer_also_ends_the_outage_of_entries_without_checks()
    {
        await using var world = World.Start(
            new WorldOptions { Databases = "app = host=10.0.0.1 check=tcp inter=1s fall=1 rise=1\n* = host=10.0.0.1" }
        );
        world.Database.Stop();
        var clients = Enumerable.Range(0, 5).Select(i => world.BeginLogin("alice", $"d{i}")).ToList();
        world.AdvanceSeconds(3);
        clients.ForEach(client => client.Terminate());
        world.AdvanceSeconds(3);
        Assert.Equal(6, CountUnreachable(world));

        world.Database.Start();
        world.AdvanceSeconds(2);
        Assert.Equal(0, CountUnreachable(world));
    }

    [Theory]
    [InlineData("POOLS")]
    [InlineData("LATENCIES")]
    [InlineData("STATS")]
    public async Task A_view_reads_a_pool_only_when_its_row_is_due(string table)
    {
        await using var world = StartWithClients(300);
        var admin = world.Login("alice", "pgbouncer");
        var last = world.Login("alice", "d99");
        var before = GetRowsOfLast(admin.Execute($"SHOW {table}"));

        // The client's request arrives behind the command, but is in its result.
        admin.SendQuery($"SHOW {table}");
        last.SendQuery("begin");
        world.Run();

        Assert.NotEqual(before, GetRowsOfLast(admin.ReadResponse()));

        static string[] GetRowsOfLast(SimResponse response) =>
            [.. response.Rows.Chunk(response.Columns.Count).Where(row => row[0] == "d99").SelectMany(row => row)];
    }

    [Fact]
    public async Task Among_many_idle_clients_and_pools_a_timeout_is_at_most_a_second_late()
    {
        await using var world = StartWithClients(400, "client_idle_timeout = 5\nserver_idle_timeout = 5");
        world.AdvanceSeconds(4.9);
        Assert.Equal((400, 400), Count());
        world.AdvanceSeconds(1.2);
        Assert.Equal((0, 0), Count());

        (int, int) Count() =>
            (world.Pooler.Host.ClientCount, world.Pools.All.Sum(pool => pool.Snapshot().Servers.Count));
    }

    [Fact]
    public async Task Among_many_idle_pools_only_the_busy_ones_get_every_beat()
    {
        await using var world = StartWithClients(200);
        world.Login("alice", "d7").Execute("begin");
        world.AdvanceSeconds(1.1);

        List<int> counts = [];
        for (var beat = 0; beat < 3; beat++)
        {
            world.AdvanceSeconds(0.333);
            counts.Add(world.Pools.Maintenance.Pools.Count);
        }

        Assert.Equal([1, 1, 200], counts.Order());
    }

    private static int CountUnreachable(World world) =>
        world.Pools.Log.Problems.GetActiveCount(Server.Telemetry.ProblemKind.Database);

    private static WorldOptions WithEntries(int count, string keys = "host=10.0.0.1", string settings = "") =>
        new()
        {
            Databases = string.Join('\n', Enumerable.Range(0, count).Select(i => $"d{i} = {keys}")),
            Settings = Admin + settings,
        };

    private static World StartWithClients(int count, string settings = "")
    {
        var world = World.Start(WithEntries(count, settings: settings));
        for (var i = 0; i < count; i++)
            world.Login("alice", $"d{i}");
        return world;
    }

    private static long CountBytes(Action action)
    {
        var before = GC.GetAllocatedBytesForCurrentThread();
        action();
        return GC.GetAllocatedBytesForCurrentThread() - before;
    }

    private static async Task AssertLinearAsync(Func<int, Task<long>> countBytesAsync)
    {
        // The first run also initializes types.
        await countBytesAsync(2);
        var baseline = await countBytesAsync(30);
        Assert.InRange(await countBytesAsync(300), baseline, 12 * baseline);
    }
}
