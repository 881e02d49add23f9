namespace Dcp.Server.Web.Exporters;

/// <summary>A metric of every <typeparamref name="T"/>: a pool, a target, a frontend.</summary>
/// <param name="add">Adds the points of one to the family.</param>
internal sealed class Metric<T>(
    string name,
    string unit,
    MetricType type,
    string help,
    Action<MetricFamily, T, (string, string)[]> add
)
{
    /// <param name="getValue">Returns the value of one; null if it has none.</param>
    internal Metric(string name, string unit, MetricType type, string help, Func<T, double?> getValue)
        : this(name, unit, type, help, (family, item, labels) =>
        {
            if (getValue(item) is { } value)
                family.Add(value, labels);
        }) { }

    /// <summary>The metric with the points of all.</summary>
    internal MetricFamily Collect(IEnumerable<(T Item, (string, string)[] Labels)> all)
    {
        MetricFamily family = new(name, unit, type, help);
        foreach (var (item, labels) in all)
            add(family, item, labels);
        return family;
    }
}
