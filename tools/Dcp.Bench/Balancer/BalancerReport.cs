namespace Dcp.Bench.Balancer;

/// <summary>Connection rate of a few clients that repeatedly connect, echo one byte and disconnect.</summary>
/// <param name="CpuMicroseconds">The load balancer's CPU time per connection.</param>
internal sealed record ConnectSample(
    string Target,
    long Connections,
    long Failed,
    double ConnectionsPerSecond,
    double CpuMicroseconds
)
{
    public override string ToString() => $"{ConnectionsPerSecond:N0}/s, {CpuMicroseconds:0.0} µs CPU each";
}

/// <summary>The result of killing one of two backends while clients keep reconnecting.</summary>
/// <param name="Failed">Connection attempts that failed after the kill.</param>
/// <param name="LastErrorMilliseconds">Time from the kill to the last failed attempt; 0 if none failed.</param>
/// <param name="SlowestMilliseconds">Duration of the slowest successful connection.</param>
internal sealed record OutageSample(
    string Target,
    long Connections,
    long Failed,
    double LastErrorMilliseconds,
    double SlowestMilliseconds
)
{
    public override string ToString() =>
        $"{Target}: {Failed} of {Connections + Failed} new connections failed, "
        + $"the last {LastErrorMilliseconds:N0} ms after the outage began; "
        + $"the slowest took {SlowestMilliseconds:N0} ms";
}

/// <summary>Results and test conditions of the benchmark against HAProxy.</summary>
/// <param name="Passthrough">pgbench through each load balancer, with no pooler behind it.</param>
/// <param name="Front">pgbench through HAProxy and two PgBouncers, and through a single dcp.</param>
internal sealed record BalancerReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    BalancerOptions Options,
    IReadOnlyList<BenchTarget> Targets,
    IReadOnlyList<BenchSeries> Passthrough,
    IReadOnlyList<BenchRatio> PassthroughRatios,
    IReadOnlyList<ConnectSample> Connections,
    IReadOnlyList<OutageSample> Outages,
    IReadOnlyList<BenchSeries> Front,
    IReadOnlyList<BenchRatio> FrontRatios
);
