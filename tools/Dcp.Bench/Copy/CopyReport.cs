using System.Text.Json.Serialization;

namespace Dcp.Bench.Copy;

/// <summary>One round of COPY through one target, in one direction.</summary>
/// <param name="MegabytesPerSecond">Total for all clients. A megabyte is 1,000,000 bytes.</param>
/// <param name="CpuMicroseconds">The pooler's user and system CPU time per megabyte; null without a pooler.</param>
/// <param name="PeakBytes">Peak growth of the pooler's resident memory during the round; null without a pooler.</param>
internal sealed record CopySample(
    double MegabytesPerSecond,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] double? CpuMicroseconds,
    [property: JsonIgnore(Condition = JsonIgnoreCondition.Never)] double? PeakBytes
)
{
    public override string ToString() => $"{MegabytesPerSecond:0} MB/s";
}

/// <summary>All rounds of one target in one direction.</summary>
/// <param name="Direction"><c>out</c> or <c>in</c>.</param>
internal sealed record CopySeries(string Direction, string Target, string Version, IReadOnlyList<CopySample> Samples);

/// <summary>Results of the COPY benchmark in both directions.</summary>
/// <param name="Clients">Number of concurrent clients.</param>
/// <param name="Megabytes">Data transferred per client and round.</param>
internal sealed record CopyReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    int Clients,
    int Megabytes,
    int Rounds,
    IReadOnlyList<CopySeries> Series
);

internal sealed record CopyOptions
{
    public int Clients { get; init; }

    public int Megabytes { get; init; }

    public int Rounds { get; init; }

    public IReadOnlyList<PeerTemplate> Peers { get; init; } = [];
}
