using System.Text.Json;
using System.Text.Json.Serialization;

namespace Dcp.Workload.Running.Comparing;

/// <summary>
/// The contents of <c>compare.json</c>: statistics over all rounds. The details are in each run's own file.
/// </summary>
internal sealed record ComparisonResult
{
    /// <summary>Version of the file format.</summary>
    public int Schema { get; init; } = 1;

    public required string Workload { get; init; }

    public required DateTimeOffset StartTime { get; init; }

    public required DateTimeOffset EndTime { get; init; }

    public required int Connections { get; init; }

    public required int Workers { get; init; }

    /// <summary>Number of rounds requested.</summary>
    public required int Rounds { get; init; }

    public required double PauseSeconds { get; init; }

    public required IReadOnlyDictionary<string, string> Arguments { get; init; }

    public required IReadOnlyDictionary<string, string> Options { get; init; }

    /// <summary>The reason why some rounds were excluded; null if none were.</summary>
    public string? Partial { get; init; }

    /// <summary>A summary of the runs in sentences, with failures first.</summary>
    public IReadOnlyList<string> Findings { get; init; } = [];

    /// <summary>The control runs of the first target, which measure noise; null if they were disabled.</summary>
    public TargetStats? Control { get; init; }

    /// <summary>Results for each connection count, if the load was stepped.</summary>
    public IReadOnlyList<LevelStats> Levels { get; init; } = [];

    /// <summary>In the order given. The first is the baseline.</summary>
    public required IReadOnlyList<TargetStats> Targets { get; init; }
}

/// <summary>Results of all targets at one connection count.</summary>
internal sealed record LevelStats(int Connections, IReadOnlyList<TargetStats> Targets);

[JsonSourceGenerationOptions(
    PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase,
    DefaultIgnoreCondition = JsonIgnoreCondition.WhenWritingNull,
    RespectNullableAnnotations = true,
    UseStringEnumConverter = true,
    WriteIndented = true
)]
[JsonSerializable(typeof(ComparisonResult))]
internal sealed partial class ComparisonJson : JsonSerializerContext
{
    public static string Format(ComparisonResult result) => JsonSerializer.Serialize(result, Default.ComparisonResult);
}
