namespace Dcp.Bench.Idle;

/// <summary>Measurements from one start of a pooler.</summary>
/// <param name="StartMs">Time from process start to the first accepted connection.</param>
/// <param name="EmptyBytes">Memory (PSS) without clients.</param>
/// <param name="ClientBytes">Memory per idle client.</param>
internal sealed record IdleSample(string Version, double StartMs, double EmptyBytes, double ClientBytes)
{
    public override string ToString() =>
        $"started in {StartMs:0} ms, {EmptyBytes / 1e6:0.0} MB empty, {ClientBytes:0} bytes per idle client";
}

/// <summary>Startup time and memory usage of an idle pooler, one value per round.</summary>
internal sealed record IdleSeries(
    string Target,
    string Version,
    IReadOnlyList<double> StartMs,
    IReadOnlyList<double> EmptyBytes,
    IReadOnlyList<double> ClientBytes
)
{
    internal static IdleSeries From(string target, IReadOnlyList<IdleSample> samples) =>
        new(
            target,
            samples[0].Version,
            [.. samples.Select(sample => sample.StartMs)],
            [.. samples.Select(sample => sample.EmptyBytes)],
            [.. samples.Select(sample => sample.ClientBytes)]
        );
}

/// <summary>Results of the benchmark of startup time and idle clients.</summary>
internal sealed record IdleReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    int Clients,
    bool Tls,
    int Rounds,
    IReadOnlyList<IdleSeries> Series
);
