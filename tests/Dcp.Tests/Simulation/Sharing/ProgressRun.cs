namespace Dcp.Tests.Simulation.Sharing;

/// <summary>
/// One seed's installation with a service that needs several connections at once. Sharing may slow that service, but
/// must not stop it. The checks count only finished jobs.
/// </summary>
internal sealed class ProgressRun(int seed)
{
    private const int MaxPollerClients = 2;

    private static readonly string[] s_sharedLimits =
    [
        "max_db_connections",
        "max_user_connections",
        "max_host_connections",
    ];

    private readonly System.Random _random = new(seed);

    /// <summary>A job finishes beside pollers that are background work, or that have room under the limit.</summary>
    internal async Task RunBesidePollersAsync()
    {
        var (limit, max, isNested) = (Choose(s_sharedLimits), _random.Next(3, 9), _random.Next(3) == 0);
        var userEntry = Choose("", "", "quality_of_service=background", isNested ? "" : "pool_mode=session");
        var (pollerCount, isBackground) = (_random.Next(1, 4), _random.Next(3) > 0);
        var options = CreateOptions(
            $"{limit} = {max + (isBackground ? 0 : pollerCount * MaxPollerClients)}",
            userEntry
        );
        options = isBackground ? WithBackgroundPollers(options) : options;
        await using var world = Start(options);
        Workers[] pollers = [.. Enumerable.Range(1, pollerCount).Select(i => StartPoller(world, limit, i))];
        world.AdvanceSeconds(2 + (2 * _random.NextDouble()));

        var workerCount = isNested ? max - 1 : 1;
        var job = new Workers(world, seed)
        {
            User = "u0",
            Database = "d0",
            ConnectionCount = isNested ? 2 : max,
            StreamCount = isNested ? 0 : Choose(0, 0, 2),
        }.Start(workerCount, jobsPerWorker: 1);
        for (var second = 0; second < 20 && job.FinishedCount < workerCount; second++)
            world.AdvanceSeconds(1);

        Assert.True(job.FinishedCount == workerCount, Describe(world, options, $"{workerCount} workers are stuck"));
        Workers.Stop(world, [job, .. pollers]);
        world.AssertClean();
    }

    /// <summary>
    /// One or two services fill the limit with idle transactions: all at once behind a slow API, or one by one through
    /// a leak. Quiet neighbours that stay connected get as many answers as before.
    /// </summary>
    internal async Task RunBesideFailureAsync(bool isLeak)
    {
        var (limit, max) = (Choose(s_sharedLimits), _random.Next(8, 17));
        var options = CreateOptions($"{limit} = {max}", mayHaveAuthUser: false);
        await using var world = Start(options);
        Workers[] neighbours =
        [
            .. Enumerable.Range(2, Choose(1, 2)).Select(i => StartPoller(world, limit, i, reconnects: false)),
        ];
        world.AdvanceSeconds(4);
        var before = CountAnswers();

        Workers[] failing =
        [
            .. from number in Enumerable.Range(0, Choose(1, 2))
            select new Workers(world, seed)
            {
                User = GetUser(limit, number),
                Database = GetDatabase(limit, number),
                IdleSeconds = 28,
            },
        ];
        for (var count = max + _random.Next(1, 6); count > 0; count--)
        {
            Choose(failing).Start(1, jobsPerWorker: 1);
            world.AdvanceSeconds(isLeak ? 0.5 : 0);
        }

        foreach (var (usual, count) in before.Zip(CountAnswers()))
            Assert.True(count >= 0.75 * usual, Describe(world, options, $"{count} answers instead of {usual}"));
        Workers.Stop(world, [.. failing, .. neighbours]);
        world.AssertClean();

        int[] CountAnswers()
        {
            var counts = Array.ConvertAll(neighbours, neighbour => neighbour.FinishedCount);
            world.AdvanceSeconds(16);
            return [.. neighbours.Zip(counts, (neighbour, count) => neighbour.FinishedCount - count)];
        }
    }

    /// <summary>
    /// Workers with two connections keep running on either process or on both, and so do the other clients of their
    /// pool. They have the pool size or the reserve that the manual prescribes.
    /// </summary>
    internal async Task RunThroughRestartAsync()
    {
        var (limit, workerCount) = (Choose([.. s_sharedLimits, "default_pool_size", "reserve"]), _random.Next(3, 9));
        var spareCount = Choose(1, 1, 2, 3, 5);
        var options = CreateOptions(
            limit == "reserve"
                ? $"default_pool_size = 2\nreserve_pool_size = {workerCount}\nreserve_pool_timeout = 0.1"
                : $"{limit} = {workerCount + spareCount}"
        );

        // The poller needs a connection of its own under the limit, unless it is background work.
        options = spareCount == 1 ? WithBackgroundPollers(options) : options;
        await using var world = Start(options);
        var movingCount = Choose(0, 0, workerCount / 2, workerCount);
        var (hasWeb, isWebMoving) = (_random.Next(3) > 0, _random.Next(workerCount) >= movingCount);
        (int Workers, int Connections, bool IsMoving)[] plans =
        [
            (workerCount - movingCount, 2, false),
            (movingCount, 2, true),
            (hasWeb ? 6 : 0, 1, isWebMoving),
        ];
        plans = Array.FindAll(plans, plan => plan.Workers > 0);
        var services = Array.ConvertAll(plans, plan => new Workers(world, _random.Next())
            {
                User = "u0",
                Database = "d0",
                ConnectionCount = plan.Connections,
                WorkMilliseconds = 200,
            }.Start(plan.Workers));

        // A queue as long as the limit takes nothing from a poller, so the workers would stop even before the restart.
        Workers[] pollers = hasWeb && spareCount < 5 ? [] : [StartPoller(world, limit, 1)];
        AssertProgress("before the restart");

        NewProcess process = new(world, options);
        foreach (var (_, service) in plans.Zip(services).Where(pair => pair.First.IsMoving))
            service.EndPoint = process.EndPoint;
        foreach (var poller in pollers)
            poller.EndPoint = Choose(poller.EndPoint, process.EndPoint);
        for (var period = 1; period <= 3; period++)
            AssertProgress($"in period {period} after the restart");

        process.AssertRunning();
        Workers.Stop(world, [.. pollers, .. services]);

        void AssertProgress(string when)
        {
            var before = Array.ConvertAll(services, service => service.FinishedCount);
            world.AdvanceSeconds(12);
            foreach (var (i, service) in services.Index())
                Assert.True(
                    service.FinishedCount > before[i],
                    Describe(world, options, $"{plans[i]} of {string.Join(' ', plans)} stopped {when}")
                );
        }
    }

    private static WorldOptions WithBackgroundPollers(WorldOptions options)
    {
        const string Key = "quality_of_service=background";
        var numbers = Enumerable.Range(1, 3).ToArray();
        return options with
        {
            Databases = "d0 = host=10.0.0.1" + string.Concat(numbers.Select(i => $"\nd{i} = host=10.0.0.1 {Key}")),
            UserEntries = options.UserEntries + string.Concat(numbers.Select(i => $"\nu{i} = {Key}")),
        };
    }

    private T Choose<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private string Describe(World world, WorldOptions options, string failure) =>
        $"seed {seed}: {failure}\nlogins take {world.Database.LoginDelay}, and the database has "
        + string.Join(' ', world.Database.Backends.Select(one => $"{one.DatabaseName}/{one.UserName}:{one.Status}"))
        + $"\n{options.UserEntries}\n{options.Settings}";

    private WorldOptions CreateOptions(string limits, string userEntry = "", bool mayHaveAuthUser = true)
    {
        var hasAuthUser = mayHaveAuthUser && _random.Next(3) == 0;
        WorldOptions options = new()
        {
            Seed = seed,
            ReactorCount = _random.Next(1, 4),
            Databases = string.Join('\n', Enumerable.Range(0, 4).Select(i => $"d{i} = host=10.0.0.1")),
            UserEntries = userEntry.Length > 0 ? $"u0 = {userEntry}" : "",
            Settings = $"""
                admin_users = alice
                default_pool_size = 20
                host_guaranteed = 0
                server_round_robin = {_random.Next(2)}
                {(hasAuthUser ? "auth_user = bob\nauth_query = secret $1" : "")}
                {limits}
                """,
        };
        for (var i = 0; i < 4 && !hasAuthUser; i++)
            options.Userlist[$"u{i}"] = World.Password;
        return options;
    }

    private World Start(WorldOptions options)
    {
        var world = World.Start(options);
        world.Database.LoginDelay = TimeSpan.FromMilliseconds(Choose(4, 4, 40, 300));
        for (var i = 0; i < 4; i++)
            world.Database.Secrets[$"u{i}"] = World.Password;
        return world;
    }

    private static string GetUser(string limit, int number) => limit == "max_user_connections" ? "u0" : $"u{number}";

    private static string GetDatabase(string limit, int number) => limit == "max_db_connections" ? "d0" : $"d{number}";

    private Workers StartPoller(World world, string limit, int number, bool? reconnects = null) =>
        new Workers(world, seed + number)
        {
            User = GetUser(limit, number),
            Database = GetDatabase(limit, number),
            WorkMilliseconds = 1,
            PauseSeconds = Choose(0.5, 1, 2, 4),

            // The job's user may be in session pooling, where a lasting client would keep its server.
            Reconnects = reconnects ?? (limit == "max_user_connections" || _random.Next(2) == 0),
        }.Start(Choose(1, 1, MaxPollerClients));
}
