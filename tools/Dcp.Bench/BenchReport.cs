using System.Text.Json.Serialization;

namespace Dcp.Bench;

/// <summary>Results and test conditions of a benchmark.</summary>
internal sealed record BenchReport(
    DateTimeOffset Started,
    BenchMachine Machine,
    BenchOptions Options,
    IReadOnlyList<BenchTarget> Targets,
    IReadOnlyList<BenchSeries> Series,
    IReadOnlyList<BenchRatio> Ratios
);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    NumberHandling = JsonNumberHandling.AllowNamedFloatingPointLiterals,
    WriteIndented = true
)]
[JsonSerializable(typeof(BenchReport))]
[JsonSerializable(typeof(Balancer.BalancerReport))]
[JsonSerializable(typeof(Copy.CopyReport))]
[JsonSerializable(typeof(Cores.CoresReport))]
[JsonSerializable(typeof(Growth.GrowthReport))]
[JsonSerializable(typeof(Idle.IdleReport))]
[JsonSerializable(typeof(Overload.OverloadReport))]
internal sealed partial class BenchJson : JsonSerializerContext;

/// <summary>All rounds for one target, client count and mode, in order.</summary>
/// <param name="Error">pgbench's error message, if the series was aborted.</param>
internal sealed record BenchSeries(
    string Mode,
    int Clients,
    string Target,
    IReadOnlyList<BenchSample> Samples,
    string? Error,
    string Work = BenchWorkloads.Select
);

/// <summary>One run of pgbench against one target.</summary>
/// <param name="CpuMicroseconds">The pooler's user and system CPU time per transaction; null without a pooler.</param>
/// <param name="LatencyP50">In milliseconds; null unless requested.</param>
/// <param name="DatabaseCpuMicroseconds">CPU time of all database processes per transaction.</param>
internal sealed record BenchSample(
    long Transactions,
    long Failed,
    double TransactionsPerSecond,
    double LatencyAverage,
    double? CpuMicroseconds,
    double? LatencyP50,
    double? LatencyP99,
    double? LatencyMax,
    double? DatabaseCpuMicroseconds = null
)
{
    /// <summary>Combined CPU time of pooler and database per transaction.</summary>
    internal double? TotalCpuMicroseconds => (CpuMicroseconds ?? 0) + DatabaseCpuMicroseconds;

    public override string ToString() =>
        $"{TransactionsPerSecond:N0} transactions/s{(CpuMicroseconds is { } cpu ? $", {cpu:0.0} µs CPU each" : "")}";
}
