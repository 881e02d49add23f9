namespace Dcp.Bench.Balancer;

/// <summary>
/// Benchmarks dcp against HAProxy: forwarding pgbench traffic, connection rate, a backend outage, and the full stack
/// with poolers. Both are restarted for each part and take turns within it.
/// </summary>
internal sealed class BalancerRunner(BalancerOptions options, BenchRun run)
{
    private const int ConnectingClients = 16;
    private const int OutageClients = 8;

    private static readonly TimeSpan OutagePause = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan BeforeDeath = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan AfterDeath = TimeSpan.FromSeconds(15);

    private readonly List<BenchTarget> _targets = [];

    /// <exception cref="BenchException">An executable is missing or failed to start.</exception>
    internal async Task<BalancerReport> RunAsync()
    {
        var balancers = await Balancers.FindAsync(options.HaproxyThreads, run.Cancellation);
        (IReadOnlyList<BenchSeries> passthrough, IReadOnlyList<BenchSeries> front) = ([], []);
        var connections = Has(BalancerOptions.Connections) ? await ConnectAsync(balancers) : [];
        IReadOnlyList<OutageSample> outages = Has(BalancerOptions.Outage)
            ? [await DieAsync(balancers.Haproxy), await DieAsync(Balancers.Dcp)]
            : [];
        if (Has(BalancerOptions.Passthrough) || Has(BalancerOptions.Front))
        {
            run.Report("starting PostgreSQL");
            await using var peers = await BenchPeers.StartAsync(PoolerOptions(options.Pool), run.Cancellation);
            Pgbench pgbench = new(peers.Postgres, PoolerOptions(options.Pool), run.Cancellation);
            await pgbench.InitializeAsync();
            if (Has(BalancerOptions.Passthrough))
                passthrough = await PassAsync(balancers, peers, pgbench);
            if (Has(BalancerOptions.Front))
                front = await FrontAsync(balancers, peers, pgbench);
        }

        return new BalancerReport(
            run.Started,
            run.Machine,
            options,
            [.. _targets.DistinctBy(target => target.Version)],
            passthrough,
            BenchRatio.OfAll(passthrough),
            connections,
            outages,
            front,
            BenchRatio.OfAll(front)
        );
    }

    private bool Has(string part) => options.Parts.Contains(part);

    private BenchOptions PoolerOptions(int pool) =>
        new()
        {
            Clients = options.Clients,
            Modes = ["simple"],
            Targets = [BenchOptions.Direct],
            Rounds = options.Rounds,
            Seconds = options.Seconds,
            Pool = pool,
            Scale = options.Scale,
        };

    private async Task<BenchTarget> StartAsync(BenchPrograms programs, BenchProgram program)
    {
        run.Report($"starting {program.Name}");
        var target = await programs.StartAsync(program, run.Cancellation);
        _targets.Add(target);
        return target;
    }

    private async Task<IReadOnlyList<BenchSeries>> PassAsync(Balancers balancers, BenchPeers peers, Pgbench pgbench)
    {
        await using BenchPrograms programs = new();
        return await CompareAsync(
            pgbench,
            await StartAsync(programs, balancers.Haproxy(peers.Postgres.Port)),
            await StartAsync(programs, Balancers.Dcp(peers.Postgres.Port))
        );
    }

    /// <summary>dcp gets as many server connections as the two PgBouncers together.</summary>
    private async Task<IReadOnlyList<BenchSeries>> FrontAsync(Balancers balancers, BenchPeers peers, Pgbench pgbench)
    {
        await using BenchPrograms programs = new();
        BenchTarget[] poolers =
        [
            await PoolerAsync(BenchOptions.PgBouncer, options.Pool / 2),
            await PoolerAsync(BenchOptions.PgBouncer, options.Pool / 2),
        ];
        var balancer = await programs.StartAsync(balancers.Haproxy(poolers[0].Port, poolers[1].Port), run.Cancellation);
        var stack = balancer with
        {
            Name = BalancerOptions.Stack,
            Version = poolers[0].Version,
            MorePids = [poolers[0].Pid!.Value, poolers[1].Pid!.Value],
        };
        _targets.Add(stack);
        return await CompareAsync(pgbench, stack, await PoolerAsync(BenchOptions.Dcp, options.Pool));

        async Task<BenchTarget> PoolerAsync(string name, int pool)
        {
            var setup = PoolerOptions(pool);
            var program = await Poolers.FindAsync(name, setup, run.Cancellation);
            return await programs.StartAsync(program.For(setup, peers.Postgres), run.Cancellation);
        }
    }

    private Task<IReadOnlyList<BenchSeries>> CompareAsync(Pgbench pgbench, params BenchTarget[] targets) =>
        new BenchRunner(PoolerOptions(options.Pool), run).CompareAsync(pgbench, targets);

    private async Task<IReadOnlyList<ConnectSample>> ConnectAsync(Balancers balancers)
    {
        using EchoTarget one = new();
        using EchoTarget two = new();
        await using BenchPrograms programs = new();
        BenchTarget[] targets =
        [
            await StartAsync(programs, balancers.Haproxy(one.Port, two.Port)),
            await StartAsync(programs, Balancers.Dcp(one.Port, two.Port)),
        ];
        var samples = await run.CompareAsync("connections", targets, options.Rounds, MeasureAsync);
        return [.. samples.SelectMany(rounds => rounds)];

        async Task<ConnectSample?> MeasureAsync(BenchTarget target, int round)
        {
            EchoClients clients = new(target.Port, ConnectingClients, TimeSpan.Zero, run.Time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
            var cpu = target.ReadCpu();
            var began = run.Time.GetTimestamp();
            stop.CancelAfter(TimeSpan.FromSeconds(round == 0 ? 1 : options.Seconds));
            await clients.RunAsync(stop.Token);
            run.Cancellation.ThrowIfCancellationRequested();
            return new ConnectSample(
                target.Name,
                clients.Connections,
                clients.Errors.Count,
                clients.Connections / run.Time.GetElapsedTime(began).TotalSeconds,
                (target.ReadCpu() - cpu) / Math.Max(1, clients.Connections)
            );
        }
    }

    private async Task<OutageSample> DieAsync(Func<int[], BenchProgram> balancer)
    {
        using EchoTarget one = new();
        using EchoTarget two = new();
        await using BenchPrograms programs = new();
        var target = await StartAsync(programs, balancer([one.Port, two.Port]));
        EchoClients clients = new(target.Port, OutageClients, OutagePause, run.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
        var running = clients.RunAsync(stop.Token);
        await Task.Delay(BeforeDeath, run.Cancellation);
        var died = run.Time.GetTimestamp();
        one.Die();
        await Task.Delay(AfterDeath, run.Cancellation);
        await stop.CancelAsync();
        await running;
        long[] errors = [.. clients.Errors.Where(at => at >= died)];
        return new OutageSample(
            target.Name,
            clients.Connections,
            errors.Length,
            errors.Length == 0 ? 0 : run.Time.GetElapsedTime(died, errors.Max()).TotalMilliseconds,
            clients.Slowest.TotalMilliseconds
        );
    }
}
