using System.Globalization;
using Dcp.Workload.Report;

namespace Dcp.Bench;

/// <summary>Median and range of a few measurements.</summary>
internal sealed record Spread(double Median, double Min, double Max)
{
    /// <exception cref="ArgumentException">There are no values.</exception>
    public static Spread Of(IEnumerable<double> values) =>
        Figure.OfAll([.. values]) is { } figure
            ? new Spread(figure.Median, figure.Low, figure.High)
            : throw new ArgumentException("At least one value is required.", nameof(values));

    public static Spread Of<T>(IEnumerable<T> samples, Func<T, double> figure) => Of(samples.Select(figure));

    /// <summary>For example, <c>1.05 (1.01-1.10)</c>.</summary>
    public string Format(string format)
    {
        return $"{Text(Median)} ({Text(Min)}-{Text(Max)})";

        string Text(double value) => value.ToString(format, CultureInfo.InvariantCulture);
    }
}
