using System.Globalization;
using Dcp.Workload.Report;

namespace Dcp.Bench;

/// <summary>Median and range of a few measurements.</summary>
internal sealed record Spread(double Median, double Min, double Max)
{
    /// <exception cref="ArgumentException">There are no values.</exception>
    public static Spread From(IEnumerable<double> values) =>
        RoundStats.FromValues([.. values]) is { } selector
            ? new Spread(selector.Median, selector.Low, selector.High)
            : throw new ArgumentException("At least one value is required.", nameof(values));

    public static Spread From<T>(IEnumerable<T> samples, Func<T, double> selector) => From(samples.Select(selector));

    /// <summary>For example, <c>1.05 (1.01-1.10)</c>.</summary>
    public string Format(string format)
    {
        return $"{FormatValue(Median)} ({FormatValue(Min)}-{FormatValue(Max)})";

        string FormatValue(double value) => value.ToString(format, CultureInfo.InvariantCulture);
    }
}
