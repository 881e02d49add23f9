namespace Dcp.Bench;

/// <summary>
/// The ratio of dcp's results to another pooler's for one workload, mode and client count. Runs are paired by round.
/// </summary>
/// <param name="TotalCpu">Combined CPU time of pooler and database; null if the database's is unknown.</param>
internal sealed record BenchRatio(
    string Mode,
    int Clients,
    Spread Cpu,
    Spread Throughput,
    string Peer = BenchOptions.PgBouncer,
    string Work = BenchWorkloads.Select,
    Spread? TotalCpu = null
)
{
    /// <summary>Compares dcp with every other pooler or load balancer where both series are complete.</summary>
    public static IReadOnlyList<BenchRatio> CompareAll(IReadOnlyList<BenchSeries> series) =>
        [
            .. from dcp in series
            where dcp.Target == BenchOptions.Dcp
            from peer in series
            where
                peer.Target is not (BenchOptions.Dcp or BenchOptions.Direct)
                && peer.Work == dcp.Work
                && peer.Mode == dcp.Mode
                && peer.Clients == dcp.Clients
            let ratio = Compare(dcp, peer)
            where ratio is not null
            select ratio,
        ];

    /// <summary>Returns null if either series is incomplete.</summary>
    public static BenchRatio? Compare(BenchSeries dcp, BenchSeries peer)
    {
        (BenchSample First, BenchSample Second)[] pairs = [.. dcp.Samples.Zip(peer.Samples)];
        if (pairs.Length == 0 || dcp.Error is not null || peer.Error is not null)
            return null;
        double[] totalCpuRatios =
        [
            .. pairs
                .Select(pair => pair.First.TotalCpuMicroseconds / pair.Second.TotalCpuMicroseconds)
                .OfType<double>(),
        ];
        return new BenchRatio(
            dcp.Mode,
            dcp.Clients,
            Spread.From(pairs.Select(pair => pair.First.CpuMicroseconds / pair.Second.CpuMicroseconds ?? double.NaN)),
            Spread.From(pairs.Select(pair => pair.First.TransactionsPerSecond / pair.Second.TransactionsPerSecond)),
            peer.Target,
            dcp.Work,
            totalCpuRatios.Length == 0 ? null : Spread.From(totalCpuRatios)
        );
    }
}
