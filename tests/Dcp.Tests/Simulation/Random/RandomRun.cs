using Dcp.Server.Pools;
using Dcp.Simulation;
using Dcp.Tests.Net.Faults;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Random;

/// <summary>
/// Runs a <see cref="RandomPlan"/>: clients send random requests, the network and the database fail, and in the end
/// each client has had its own responses and no other, the pooler still works, and nothing is left over. The same seed
/// gives the same run.
/// </summary>
internal sealed class RandomRun
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromMinutes(2);

    private readonly RandomPlan _plan;
    private readonly System.Random _random;
    private FaultTransport? _faultTransport;
    private bool _faultsStopped;

    internal RandomRun(int seed)
    {
        _plan = RandomPlan.FromSeed(seed);
        _random = new System.Random(unchecked(seed + 1_000_000));
    }

    /// <summary>Hash of all events, equal for equal runs.</summary>
    internal ulong Fingerprint { get; private set; }

    /// <summary>Plans and log, for a failure's message.</summary>
    internal string Trace { get; private set; } = "";

    internal async Task RunAsync()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                ReactorCount = 2,
                Seed = _plan.Seed,
                PipeCapacity = _plan.PipeCapacity,
                Databases = _plan.DatabaseEntry,
                Settings = _plan.Settings,
                WrapTransport = inner =>
                    _faultTransport = new FaultTransport(inner, connection =>
                        _faultsStopped ? FaultPlan.None : _plan.GetFaults(connection.Number)
                    ),
            }
        );
        try
        {
            Run(world);
        }
        finally
        {
            Fingerprint = world.Network.EventHash;
            Trace = $"{_plan}\n{_faultTransport!.Describe()}\n{string.Join('\n', world.Log.Lines)}";
        }
    }

    private void Run(World world)
    {
        var clientTasks = StartClients(world);
        for (var step = 0; step < 200 && clientTasks.Exists(client => !client.IsCompleted); step++)
        {
            world.Advance(TimeSpan.FromMilliseconds(_random.Next(1, 200)));
            if (!_plan.IsFaultFree)
                InjectFault(world);
        }

        StopFaults(world);
        world.Advance(s_timeout + s_timeout);
        Assert.All(clientTasks, client => Assert.True(client.IsCompleted, "a client is stuck"));
        Assert.All(clientTasks, client => Assert.Null(client.Exception));
        AssertAlive(world);
        world.AssertClean();
    }

    private List<Task> StartClients(World world)
    {
        List<Task> tasks = [];
        for (var i = 0; i < _plan.ClientCount; i++)
        {
            RandomClient client = new(world, _plan, i, _random.Next(), s_timeout);
            MemoryTransport.RunInContext(world.Network.TestReactor, () => tasks.Add(client.RunAsync()));
        }

        return tasks;
    }

    private void InjectFault(World world)
    {
        var database = world.Database;
        switch (_random.Next(24))
        {
            case 0:
                database.SetStalled(!database.IsStalled);
                break;
            case 1 when database.Backends.Count > 0:
                database
                    .Backends[_random.Next(database.Backends.Count)]
                    .Kill(_random.Next(2) == 0 ? null : ShutdownError);
                break;
            case 2:
                if (database.IsListening)
                    database.Stop(_random.Next(2) == 0 ? null : ShutdownError);
                else
                    database.Start();
                break;
            case 3:
                database.LoginError = database.LoginError is null
                    ? ErrorFields.Fatal(_random.Next(2) == 0 ? "57P03" : "28000", "no")
                    : null;
                break;
            case 4:
                database.LoginBehaviour = (LoginBehaviour)_random.Next(7);
                break;
            case 5:
                database.LoginDelay = TimeSpan.FromMilliseconds(_random.Next(500));
                database.CancelDelay = TimeSpan.FromMilliseconds(_random.Next(500));
                break;
            case 6:
                PoolSet.Pause(world.Pooler.Host.Registry.Databases);
                break;
            case 7 or 8:
                PoolSet.Resume(world.Pooler.Host.Registry.Databases);
                break;
            case 9:
                foreach (var pool in world.Pools.All)
                    pool.CloseAll("by chance");
                break;
            case 10:
                world.Reload(
                    new WorldOptions
                    {
                        Databases = _plan.DatabaseEntry,
                        Settings = $"{_plan.Settings}\ndefault_pool_size = {_random.Next(5)}",
                    }
                );
                break;
        }
    }

    private static ErrorFields ShutdownError => ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection");

    private void StopFaults(World world)
    {
        _faultsStopped = true;
        var database = world.Database;
        database.LoginError = null;
        database.LoginBehaviour = LoginBehaviour.Normal;
        database.LoginDelay = database.CancelDelay = TimeSpan.Zero;
        database.SetStalled(false);
        if (!database.IsListening)
            database.Start();
        PoolSet.Resume(world.Pooler.Host.Registry.Databases);
    }

    /// <summary>Asserts that a new client is served normally after the faults.</summary>
    private static void AssertAlive(World world)
    {
        foreach (var pool in world.Pools.All)
            pool.CloseAll("the trouble is over");
        world.AdvanceSeconds(20);
        var client = world.Login();
        Assert.Equal("alive", client.Execute("echo alive").Row);
        Assert.InRange(world.Pools.All.Max(pool => pool.Snapshot().Servers.Count), 0, 8);
    }
}
