using System.Text.Json.Serialization;

namespace Dcp.Bench.Growth;

/// <summary>One metric at 1, 10 and 100 times a base size.</summary>
/// <param name="Size">The base size.</param>
/// <param name="Milliseconds">One value per size.</param>
internal sealed record GrowthRow(string What, int Size, IReadOnlyList<double> Milliseconds)
{
    /// <summary>
    /// The growth exponent between the middle and the largest size: 1 is linear and 2 is quadratic. The smallest size
    /// is ignored, because fixed costs dominate it. Null if a value was too small to measure.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.Never)]
    public double? Exponent =>
        Milliseconds[1] > 0 && Milliseconds[2] > 0 ? Math.Log10(Milliseconds[2] / Milliseconds[1]) : null;
}

/// <summary>Shows how dcp's costs scale with the size of the input.</summary>
internal sealed record GrowthReport(DateTimeOffset Started, BenchMachine Machine, IReadOnlyList<GrowthRow> Rows);

internal sealed record GrowthOptions
{
    /// <summary>Divides all sizes by ten.</summary>
    public bool IsQuick { get; init; }
}
