using Dcp.Workload.Database;

namespace Dcp.Bench.Growth;

/// <summary>Creates databases from the <c>*</c> entry by connecting to each once, then leaves them idle.</summary>
internal sealed class FallbackDatabaseCase(ScratchPostgres postgres, int size) : IGrowthCase
{
    private const int MaxConcurrentLogins = 8;

    private static readonly TimeSpan s_idleTime = TimeSpan.FromSeconds(2);

    /// <summary>Long enough for several maintenance passes over the idle databases.</summary>
    private static readonly TimeSpan s_maintenanceTime = TimeSpan.FromSeconds(0.5);

    public IReadOnlyList<string> MetricNames { get; } =
    ["databases from *: CPU of a visit to each", "then idle: CPU a second", "then idle: longest wait of a query"];

    public int BaseSize => size;

    public async Task<double[]> MeasureAsync(int size, CancellationToken cancellation)
    {
        await using var pooler = await GrowthPooler.StartAsync(postgres, "*", cancellation);
        using var otherClient = await pooler.ConnectAsync("other", cancellation);
        await otherClient.QueryAsync("select 1", cancellation);
        var cpuBefore = pooler.CpuMs;
        await Parallel.ForEachAsync(
            Enumerable.Range(0, size),
            new ParallelOptions { MaxDegreeOfParallelism = MaxConcurrentLogins, CancellationToken = cancellation },
            async (number, stop) =>
            {
                using var client = await pooler.ConnectAsync($"visited{number}", stop);
                await client.QueryAsync("select 1", stop);
            }
        );
        var cpuAfterConnects = pooler.CpuMs;
        await Task.Delay(s_idleTime, cancellation);
        var cpuAfterIdle = pooler.CpuMs;
        var maxWaitMs = await GrowthPooler.MeasureMaxWaitAsync(
            otherClient,
            () => Task.Delay(s_maintenanceTime, cancellation),
            cancellation
        );
        return [cpuAfterConnects - cpuBefore, (cpuAfterIdle - cpuAfterConnects) / s_idleTime.TotalSeconds, maxWaitMs];
    }
}
