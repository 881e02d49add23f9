using Dcp.Simulation;

namespace Dcp.Tests.Simulation.Notifications;

/// <summary>
/// Clients that listen, stop listening and notify at random, on a few servers. In the end each must have all
/// notifications that the database sent while it listened. The same seed gives the same run.
/// </summary>
/// <param name="isCapped">The pool can take all slots, so that none is left for the shared connection.</param>
internal sealed class ListenRun(int seed, bool isCapped)
{
    private readonly System.Random _random = new(seed);
    private readonly List<ListenClient> _clients = [];

    /// <summary>The sequence of events, for a failure's message.</summary>
    internal string Trace => string.Join('\n', _clients.SelectMany(client => client.Trace));

    internal async Task RunAsync()
    {
        var mayUseTransactions = _random.Next(4) > 0;
        var poolSize = isCapped ? _random.Next(2, 4) : _random.Next(1, 4);
        await using var world = World.Start(
            new WorldOptions
            {
                ReactorCount = 1 + (seed % 3),
                Seed = seed,
                PipeCapacity = _random.Next(3) == 0 ? 200 : 16 * 1024,
                Settings =
                    $"default_pool_size = {poolSize}\nmax_db_connections = {(isCapped ? poolSize : 0)}\n"
                    + $"pool_mode = {(mayUseTransactions ? "transaction" : "statement")}",
            }
        );
        if (_random.Next(2) == 0)
            world.Database.NotificationDelay = () => TimeSpan.FromMilliseconds(_random.Next(30));
        var forcesReconnects = _random.Next(2) == 0;
        List<Task> clientTasks = [];
        for (var i = _random.Next(2, 9); i > 0; i--)
        {
            ListenClient client = new(world, i, _random.Next(), mayUseTransactions);
            _clients.Add(client);
            MemoryTransport.RunInContext(world.Network.TestReactor, () => clientTasks.Add(client.RunAsync()));
        }

        for (var step = 0; step < 400 && clientTasks.Exists(client => !client.IsCompleted); step++)
        {
            world.Advance(TimeSpan.FromMilliseconds(_random.Next(1, 200)));
            if (!forcesReconnects || _random.Next(20) > 0)
                continue;
            foreach (var pool in world.Pools.All)
                pool.CloseAll("database configuration changed");
        }

        world.AdvanceSeconds(5);
        Assert.All(clientTasks, client => Assert.True(client.IsCompleted, "a client is stuck"));
        Assert.All(clientTasks, client => Assert.Null(client.Exception));
        foreach (var client in _clients)
            client.AssertNotified(world.Database.Notifications);
        world.AssertClean();
    }
}
