using Dcp.Server.Pools;
using Dcp.Tests.Simulation.Overload;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Sharing;

/// <summary>
/// One seed's services, which arrive at random times under limits that reloads change, while servers expire. The checks
/// use only the pools' numbers and what the database sees, and know nothing of claims.
/// </summary>
internal sealed class ServicesRun
{
    private const int RunSeconds = 24;
    private const double StepSeconds = 0.1;
    private const int PoolSize = 8;
    private const string SessionUser = "carol";
    private const string BackgroundUser = "dave";

    /// <summary>Time within which a neighbour that returns servers above its share must yield one.</summary>
    private const double MaxUnfairSeconds = 3;

    private static readonly string[] s_users = ["alice", "bob", SessionUser, BackgroundUser];

    private readonly System.Random _random;
    private readonly int _seed;
    private readonly int _databaseCount;
    private readonly int _guaranteedPercent;
    private readonly int _lifetimeSeconds;
    private readonly string _fixedSettings;
    private readonly List<Service> _services = [];
    private readonly List<string> _violations = [];
    private readonly List<string> _trace = [];
    private Limits _limits;

    /// <summary>The limits at the start of this step, under which a login may have begun.</summary>
    private Limits _previousLimits;
    private int _peakSlots;

    private ServicesRun(int seed)
    {
        (_seed, _random) = (seed, new System.Random(seed));
        _databaseCount = _random.Next(1, 4);
        _guaranteedPercent = _random.Next(2) * 50;
        _lifetimeSeconds = _random.GetItems([3600, 3600, 4, 1], 1)[0];
        _fixedSettings = $"""
            host_guaranteed = {_guaranteedPercent}
            server_lifetime = {_lifetimeSeconds}
            min_pool_size = {_random.Next(2)}
            default_pool_size = {PoolSize}
            pinned_overflow = 0
            max_client_conn = 10000
            log_connections = 0
            log_disconnections = 0
            """;
        _previousLimits = _limits = ChooseLimits();
    }

    private enum Habit
    {
        Busy,
        Quiet,
        Bursty,
        Pinning,
        Blocked,
    }

    internal static Task RunAsync(int seed) => new ServicesRun(seed).RunAsync();

    private async Task RunAsync()
    {
        await using var world = World.Start(CreateOptions() with { ReactorCount = _random.Next(1, 4), Seed = _seed });
        world.Database.LoginDelay = TimeSpan.FromMilliseconds(4);
        world.Database.OnLogin = backend => CheckLimits(world, backend);
        for (var i = 0; i < _databaseCount * s_users.Length; i++)
        {
            if (i < 2 || _random.Next(3) == 0)
                _services.Add(CreateService(world, $"d{i / s_users.Length}", s_users[i % s_users.Length], _seed + i));
        }

        for (var step = 0; step < RunSeconds / StepSeconds; step++)
        {
            _previousLimits = _limits;
            if (_random.Next(120) == 0)
            {
                _limits = ChooseLimits();
                _trace.Add($"{step * StepSeconds:0.0} s: {_limits}");
                Assert.Null(world.Reload(CreateOptions()));
            }

            foreach (var service in _services.Where(service => service.FirstStep == step))
                service.Start(RunSeconds - (step * StepSeconds));
            world.AdvanceSeconds(StepSeconds);
            _peakSlots = Math.Max(_peakSlots, world.Database.Backends.Count);
            CheckShares(world, step * StepSeconds);
        }

        CheckCost(world);
        world.AdvanceSeconds(1);
        for (var i = 0; i < 900 && _services.Any(one => one.Jobs.SuccessesSince() < one.Jobs.StartedCount); i++)
            world.AdvanceSeconds(1);
        Assert.True(_violations.Count == 0, string.Join('\n', [.. _violations.Take(2), _fixedSettings, .. _trace]));
        Assert.All(_services, one => Assert.Equal(one.Jobs.StartedCount, one.Jobs.SuccessesSince()));
        OrderTests.AssertDone(world, [.. _services.Select(service => service.Jobs)]);
    }

    private Limits ChooseLimits()
    {
        var mask = _random.Next(1, 8);
        return new Limits(Choose(1, 10), Choose(2, 8), Choose(4, 16));

        int Choose(int bit, int max) => (mask & bit) == 0 ? 0 : _random.Next(1, max + 1);
    }

    private WorldOptions CreateOptions() =>
        new()
        {
            Databases = string.Join('\n', Enumerable.Range(0, _databaseCount).Select(i => $"d{i} = host=10.0.0.1")),
            UserEntries = $"{SessionUser} = pool_mode=session\n{BackgroundUser} = quality_of_service=background",
            Settings = $"""
                max_db_connections = {_limits.Database}
                max_user_connections = {_limits.User}
                max_host_connections = {_limits.Host}
                query_wait_timeout = 0
                client_login_timeout = 0
                {_fixedSettings}
                """,
        };

    private Service CreateService(World world, string database, string user, int seed)
    {
        var habit = (Habit)_random.Next(5);
        Jobs jobs = new(world, seed)
        {
            Database = database,
            User = user,
            Timeouts = [1000],
            Reconnects = user == SessionUser || habit == Habit.Pinning,
            Statements = habit switch
            {
                Habit.Pinning => ["create temp table t", "sleep 1500"],
                Habit.Blocked => ["sleep 4000"],
                _ => [$"sleep {_random.Next(60, 140)}"],
            },
        };
        Service service = new(jobs, habit, _random.Next(2) * _random.Next(100));
        _trace.Add($"{database}/{user}: {habit} from {service.FirstStep * StepSeconds:0.0} s under {_limits}");
        return service;
    }

    /// <summary>No new connection passes a limit.</summary>
    private void CheckLimits(World world, ScriptedBackend backend)
    {
        var backends = world.Database.Backends;
        Check(backends.Count(other => other.DatabaseName == backend.DatabaseName), limits => limits.Database);
        Check(backends.Count(other => other.UserName == backend.UserName), limits => limits.User);
        Check(backends.Count, limits => limits.Host);

        void Check(int count, Func<Limits, int> getMax)
        {
            if (new[] { _limits, _previousLimits }.All(limits => getMax(limits) is > 0 and var max && count > max))
                _violations.Add(
                    $"a login of {backend.DatabaseName}/{backend.UserName} is number {count} under {_limits}"
                );
        }
    }

    /// <summary>No pool keeps waiting while a neighbour returns servers above its share.</summary>
    private void CheckShares(World world, double time)
    {
        var pools = world.Pools.All.ToDictionary(pool => (pool.Database.Name, pool.User.Name), pool => pool.Snapshot());
        foreach (var service in _services)
        {
            var asker = pools.GetValueOrDefault(service.Key);
            var giver = _services
                .Where(other => other.Jobs.Now - other.Jobs.LastSuccessAt < 0.5)
                .Select(other => pools[other.Key])
                .FirstOrDefault(other => asker is not null && OwesSlot(other, asker, pools.Values));
            service.UnfairSeconds = giver is null ? 0 : service.UnfairSeconds + StepSeconds;
            if (service.UnfairSeconds > MaxUnfairSeconds)
                _violations.Add(
                    $"{time:0.0} s: {asker!.Pool.GetName()} waits with {asker.Servers.Count} servers, while "
                        + $"{giver!.Pool.GetName()} returns some of {giver.Servers.Count}"
                );
        }
    }

    private bool OwesSlot(PoolSnapshot giver, PoolSnapshot asker, IReadOnlyCollection<PoolSnapshot> pools)
    {
        var unpinnedCount = giver.Servers.Count - giver.PinnedCount;
        if (asker.WaitingCount == 0 || asker.Servers.Count == PoolSize || unpinnedCount < 2)
            return false;
        if (asker.Pool.User.Name == BackgroundUser && asker.Servers.Count > asker.PinnedCount)
            return false;

        var (database, otherDatabase) = (asker.Pool.Database, giver.Pool.Database);
        var guarantee =
            _guaranteedPercent == 0 || _databaseCount >= _limits.Host
                ? 0
                : Math.Max(1, _limits.Host * _guaranteedPercent / 100 / _databaseCount);
        var bookedOnHost = Enumerable
            .Range(0, _databaseCount)
            .Sum(i => Math.Max(Count(pool => pool.Database.Name == $"d{i}"), $"d{i}" == database.Name ? 0 : guarantee));
        var size = Count(pool => pool.Database == database);
        var isDatabaseFull = _limits.Database > 0 && size >= _limits.Database;
        var isUserFull = _limits.User > 0 && Count(pool => pool.User == asker.Pool.User) >= _limits.User;
        var isHostFull = _limits.Host > 0 && bookedOnHost >= _limits.Host;
        if ((isDatabaseFull && database != otherDatabase) || (isUserFull && giver.Pool.User != asker.Pool.User))
            return false;
        var otherSize = pools
            .Where(one => one.Pool.Database == otherDatabase)
            .Sum(one => one.Servers.Count - one.PinnedCount);
        if (isHostFull && database != otherDatabase && otherSize <= guarantee)
            return false;
        return asker.Servers.Count == 0
            || (
                isDatabaseFull || isUserFull || database == otherDatabase
                    ? unpinnedCount >= asker.Servers.Count + 2
                    : otherSize >= size + 2
            );

        int Count(Func<Pool, bool> matches) => pools.Where(one => matches(one.Pool)).Sum(one => one.Servers.Count);
    }

    /// <summary>
    /// Each slot may move once a second, and each server may expire. An occasional request, a session or a pin may also
    /// borrow a slot, which then moves back. The work of the decisions grows with the pools and the requests.
    /// </summary>
    private void CheckCost(World world)
    {
        var borrowings = _services
            .Where(one => one.Habit == Habit.Quiet || one.Jobs.Reconnects)
            .Sum(one => one.Jobs.StartedCount);
        var maxLogins = (_peakSlots * (RunSeconds + 1 + (RunSeconds / _lifetimeSeconds))) + (2 * borrowings);
        if (world.Database.LoginCount > maxLogins)
            _violations.Add($"{world.Database.LoginCount} logins, instead of at most {maxLogins}");
        var requests = _services.Sum(one => one.Jobs.StartedCount);
        var maxSteps = _services.Count * ((10 * requests) + (RunSeconds * 400));
        if (world.Pools.SlotDispatcher.StepCount > maxSteps)
            _violations.Add($"{world.Pools.SlotDispatcher.StepCount} steps, instead of at most {maxSteps}");
    }

    /// <summary>Each is 0 for no limit.</summary>
    private readonly record struct Limits(int Database, int User, int Host);

    private sealed record Service(Jobs Jobs, Habit Habit, int FirstStep)
    {
        internal (string Database, string User) Key => (Jobs.Database, Jobs.User);

        internal double UnfairSeconds { get; set; }

        internal void Start(double seconds) =>
            _ = Habit switch
            {
                Habit.Quiet => Jobs.StartArrivals(1, seconds),
                Habit.Bursty => Jobs.StartArrivals(10, seconds),
                Habit.Busy => Jobs.StartWorkers(12, seconds),
                _ => Jobs.StartWorkers(3, seconds),
            };
    }
}
