namespace Dcp.Bench.Balancer;

/// <summary>
/// Benchmarks dcp against HAProxy: forwarding pgbench traffic, connection rate, a backend outage, and the full stack
/// with poolers. dcp and HAProxy are restarted for each part and take turns within it.
/// </summary>
internal sealed class BalancerRunner(BalancerOptions options, BenchRun run)
{
    private const int ConnectingClients = 16;
    private const int OutageClients = 8;

    private static readonly TimeSpan OutageConnectInterval = TimeSpan.FromMilliseconds(20);
    private static readonly TimeSpan TimeBeforeKill = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TimeAfterKill = TimeSpan.FromSeconds(15);

    private readonly List<BenchTarget> _targets = [];

    /// <exception cref="BenchException">An executable is missing or failed to start.</exception>
    internal async Task<BalancerReport> RunAsync()
    {
        var balancers = await Balancers.FindAsync(options.HaproxyThreads, run.Cancellation);
        (IReadOnlyList<BenchSeries> passthrough, IReadOnlyList<BenchSeries> fullStack) = ([], []);
        var connections = IncludesPart(BalancerOptions.ConnectionsPart) ? await MeasureConnectRateAsync(balancers) : [];
        IReadOnlyList<OutageSample> outages = IncludesPart(BalancerOptions.OutagePart)
            ? [await MeasureOutageAsync(balancers.ConfigureHaproxy), await MeasureOutageAsync(Balancers.ConfigureDcp)]
            : [];
        if (IncludesPart(BalancerOptions.PassthroughPart) || IncludesPart(BalancerOptions.FullStackPart))
        {
            run.ReportProgress("starting PostgreSQL");
            await using var environment = await BenchEnvironment.StartAsync(
                CreatePoolerOptions(options.Pool),
                run.Cancellation
            );
            Pgbench pgbench = new(environment.Postgres, CreatePoolerOptions(options.Pool), run.Cancellation);
            await pgbench.InitializeAsync();
            if (IncludesPart(BalancerOptions.PassthroughPart))
                passthrough = await MeasurePassthroughAsync(balancers, environment, pgbench);
            if (IncludesPart(BalancerOptions.FullStackPart))
                fullStack = await MeasureFullStackAsync(balancers, environment, pgbench);
        }

        return new BalancerReport(
            run.Started,
            run.Machine,
            options,
            [.. _targets.DistinctBy(target => target.Version)],
            passthrough,
            BenchRatio.CompareAll(passthrough),
            connections,
            outages,
            fullStack,
            BenchRatio.CompareAll(fullStack)
        );
    }

    private bool IncludesPart(string part) => options.Parts.Contains(part);

    private BenchOptions CreatePoolerOptions(int poolSize) =>
        new()
        {
            Clients = options.Clients,
            Modes = ["simple"],
            Targets = [BenchOptions.Direct],
            Rounds = options.Rounds,
            Seconds = options.Seconds,
            Pool = poolSize,
            Scale = options.Scale,
        };

    private async Task<BenchTarget> StartTargetAsync(BenchProcesses processes, BenchProgram program)
    {
        run.ReportProgress($"starting {program.Name}");
        var target = await processes.StartAsync(program, run.Cancellation);
        _targets.Add(target);
        return target;
    }

    private async Task<IReadOnlyList<BenchSeries>> MeasurePassthroughAsync(
        Balancers balancers,
        BenchEnvironment environment,
        Pgbench pgbench
    )
    {
        await using BenchProcesses processes = new();
        return await CompareAsync(
            pgbench,
            await StartTargetAsync(processes, balancers.ConfigureHaproxy(environment.Postgres.Port)),
            await StartTargetAsync(processes, Balancers.ConfigureDcp(environment.Postgres.Port))
        );
    }

    /// <summary>dcp gets as many server connections as the two PgBouncers together.</summary>
    private async Task<IReadOnlyList<BenchSeries>> MeasureFullStackAsync(
        Balancers balancers,
        BenchEnvironment environment,
        Pgbench pgbench
    )
    {
        await using BenchProcesses processes = new();
        BenchTarget[] poolers =
        [
            await StartPoolerAsync(BenchOptions.PgBouncer, options.Pool / 2),
            await StartPoolerAsync(BenchOptions.PgBouncer, options.Pool / 2),
        ];
        var balancer = await processes.StartAsync(
            balancers.ConfigureHaproxy(poolers[0].Port, poolers[1].Port),
            run.Cancellation
        );
        var stack = balancer with
        {
            Name = BalancerOptions.HaproxyStack,
            Version = poolers[0].Version,
            MorePids = [poolers[0].Pid!.Value, poolers[1].Pid!.Value],
        };
        _targets.Add(stack);
        return await CompareAsync(pgbench, stack, await StartPoolerAsync(BenchOptions.Dcp, options.Pool));

        async Task<BenchTarget> StartPoolerAsync(string name, int poolSize)
        {
            var poolerOptions = CreatePoolerOptions(poolSize);
            var program = await Poolers.FindAsync(name, poolerOptions, run.Cancellation);
            return await processes.StartAsync(program.Configure(poolerOptions, environment.Postgres), run.Cancellation);
        }
    }

    private Task<IReadOnlyList<BenchSeries>> CompareAsync(Pgbench pgbench, params BenchTarget[] targets) =>
        new BenchRunner(CreatePoolerOptions(options.Pool), run).CompareAsync(pgbench, targets);

    private async Task<IReadOnlyList<ConnectSample>> MeasureConnectRateAsync(Balancers balancers)
    {
        using EchoTarget firstBackend = new();
        using EchoTarget secondBackend = new();
        await using BenchProcesses processes = new();
        BenchTarget[] targets =
        [
            await StartTargetAsync(processes, balancers.ConfigureHaproxy(firstBackend.Port, secondBackend.Port)),
            await StartTargetAsync(processes, Balancers.ConfigureDcp(firstBackend.Port, secondBackend.Port)),
        ];
        var samples = await run.CompareAsync("connections", targets, options.Rounds, MeasureAsync);
        return [.. samples.SelectMany(rounds => rounds)];

        async Task<ConnectSample?> MeasureAsync(BenchTarget target, int round)
        {
            EchoClients clients = new(target.Port, ConnectingClients, TimeSpan.Zero, run.Time);
            using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
            var cpuBefore = target.ReadCpuMicroseconds();
            var startedAt = run.Time.GetTimestamp();
            stop.CancelAfter(TimeSpan.FromSeconds(round == 0 ? 1 : options.Seconds));
            await clients.RunAsync(stop.Token);
            run.Cancellation.ThrowIfCancellationRequested();
            return new ConnectSample(
                target.Name,
                clients.SuccessCount,
                clients.ErrorTimes.Count,
                clients.SuccessCount / run.Time.GetElapsedTime(startedAt).TotalSeconds,
                (target.ReadCpuMicroseconds() - cpuBefore) / Math.Max(1, clients.SuccessCount)
            );
        }
    }

    private async Task<OutageSample> MeasureOutageAsync(Func<int[], BenchProgram> createBalancer)
    {
        using EchoTarget firstBackend = new();
        using EchoTarget secondBackend = new();
        await using BenchProcesses processes = new();
        var target = await StartTargetAsync(processes, createBalancer([firstBackend.Port, secondBackend.Port]));
        EchoClients clients = new(target.Port, OutageClients, OutageConnectInterval, run.Time);
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(run.Cancellation);
        var clientsTask = clients.RunAsync(stop.Token);
        await Task.Delay(TimeBeforeKill, run.Cancellation);
        var killedAt = run.Time.GetTimestamp();
        firstBackend.Kill();
        await Task.Delay(TimeAfterKill, run.Cancellation);
        await stop.CancelAsync();
        await clientsTask;
        long[] errorTimes = [.. clients.ErrorTimes.Where(failedAt => failedAt >= killedAt)];
        return new OutageSample(
            target.Name,
            clients.SuccessCount,
            errorTimes.Length,
            errorTimes.Length == 0 ? 0 : run.Time.GetElapsedTime(killedAt, errorTimes.Max()).TotalMilliseconds,
            clients.MaxLatency.TotalMilliseconds
        );
    }
}
