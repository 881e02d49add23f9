namespace Dcp.Workload.Report.Charts;

/// <summary>A database chart, with its definition for each database product.</summary>
/// <param name="PostgresVariants">The equivalents on PostgreSQL; empty if there are none.</param>
/// <param name="Prerequisite">The prerequisite for having data, or the reason why PostgreSQL has no equivalent.</param>
internal sealed record DatabaseChart(
    string Id,
    string Title,
    ChartVariant CockroachVariant,
    IReadOnlyList<ChartVariant> PostgresVariants,
    string Prerequisite
);

/// <summary>A set of metrics that can fill a chart. The first set that has data is used.</summary>
/// <param name="SourceNote">The exact meaning and source of the data.</param>
internal sealed record ChartVariant(string SourceNote, string Unit, params IReadOnlyList<ChartLine> Lines)
{
    public bool Stacked { get; init; }

    /// <summary>Replaces the chart's title, if that would promise another quantity.</summary>
    public string? Title { get; init; }
}

/// <summary>A metric as a line of a chart.</summary>
internal sealed record ChartLine(string Metric, string Name, string Tone);
