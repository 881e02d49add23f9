using System.Diagnostics;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;
using Dcp.Simulation;

namespace Dcp.Bench.Cores;

/// <summary>
/// Runs a complete pooler on the in-memory transport, with clients and a database on the pooler's own reactors. No
/// kernel I/O, other process or other thread is involved, which leaves only the pooler's own work and the data that its
/// reactors share.
/// </summary>
internal sealed class CoresRunner(CoresOptions options, BenchRun run)
{
    private static readonly TimeSpan s_warmUp = TimeSpan.FromSeconds(0.7);

    public async Task<CoresReport> RunAsync()
    {
        List<CoresSeries> series = [];
        foreach (var clients in options.Clients)
        {
            var samples = await run.CompareAsync(
                $"{clients} clients",
                options.Reactors,
                options.Rounds,
                (reactors, _) => MeasureAsync(clients, reactors),
                hasWarmUpRound: false
            );
            series.AddRange(
                options.Reactors.Zip(samples, (reactors, rounds) => new CoresSeries(clients, reactors, rounds))
            );
        }

        return new CoresReport(
            run.Started,
            run.Machine,
            options.Mode,
            options.PoolSize,
            options.Rounds,
            options.Seconds,
            options.PinsReactors,
            series
        );
    }

    /// <summary>
    /// Runs a fixed number of transactions on one reactor, for instruction counters such as valgrind.
    /// </summary>
    internal static async Task RunFixedCountAsync(
        CoresOptions options,
        long transactions,
        CancellationToken cancellation
    )
    {
        await using var pooler = await CoresPooler.StartAsync(1, options, new StoppedClock());
        CoresQuota quota = new(transactions);
        var requests = CoresRequests.ForMode(options.Mode);
        for (var i = 0; i < options.Clients[0]; i++)
            pooler.Connect(new CoresClient(requests, quota));
        await quota.Done.WaitAsync(cancellation);
    }

    private async Task<CoresSample?> MeasureAsync(int clientCount, int reactorCount)
    {
        await using var pooler = await CoresPooler.StartAsync(reactorCount, options, TimeProvider.System);
        var transport = pooler.Transport;
        for (var i = 0; options.PinsReactors && i < reactorCount; i++)
        {
            var cpu = i % Environment.ProcessorCount;
            transport.Reactors[i].Post(() => Affinity.Pin(cpu));
        }

        var requests = CoresRequests.ForMode(options.Mode);
        for (var i = 0; i < clientCount; i++)
            pooler.Connect(new CoresClient(requests));
        await Task.Delay(s_warmUp, run.Cancellation);
        var pool = pooler.OnlyPool;
        var before = ReadCounters(transport, pool);
        await Task.Delay(TimeSpan.FromSeconds(options.Seconds), run.Cancellation);
        var after = ReadCounters(transport, pool);

        var elapsed = after.Time - before.Time;
        var cpuTime = after.Cpu - before.Cpu;
        double transactions = after.Transactions - before.Transactions;
        if (transactions == 0)
            throw new BenchException("no transactions completed");
        return new CoresSample(
            transactions / elapsed,
            transactions / cpuTime,
            cpuTime / elapsed,
            (after.Moves - before.Moves) / transactions,
            (after.Allocated - before.Allocated) / transactions
        );
    }

    private static (double Time, double Cpu, long Transactions, long Moves, long Allocated) ReadCounters(
        MemoryTransport transport,
        Pool pool
    )
    {
        Counters sum = new();
        foreach (var counters in pool.CountersByReactor)
            counters.AddTo(sum);
        return (
            Stopwatch.GetTimestamp() / (double)Stopwatch.Frequency,
            Environment.CpuUsage.TotalTime.TotalSeconds,
            sum.Transactions,
            transport.Reactors.Sum((Reactor reactor) => reactor.MovedInCount),
            GC.GetTotalAllocatedBytes()
        );
    }

    /// <summary>
    /// A stopped clock. With a real one, a busy machine would inflate the instruction count: whenever the process is
    /// descheduled, server connections appear to have been idle and are checked.
    /// </summary>
    private sealed class StoppedClock : TimeProvider
    {
        private readonly long _now = Stopwatch.GetTimestamp();

        public override long GetTimestamp() => _now;
    }
}
