namespace Dcp.Server.Web.Exporters;

/// <summary>A metric of every <typeparamref name="T"/>: a pool, a target, a frontend.</summary>
/// <param name="addPoints">Adds one item's points to the family.</param>
internal sealed class Metric<T>(
    string name,
    string unit,
    MetricType type,
    string help,
    Action<MetricFamily, T, (string, string)[]> addPoints
)
{
    /// <param name="getValue">Returns an item's value; null if it has none.</param>
    internal Metric(string name, string unit, MetricType type, string help, Func<T, double?> getValue)
        : this(name, unit, type, help, (family, item, labels) =>
        {
            if (getValue(item) is { } value)
                family.Add(value, labels);
        }) { }

    /// <summary>Returns the metric family with the points of all items.</summary>
    internal MetricFamily Collect(IEnumerable<(T Item, (string, string)[] Labels)> items)
    {
        MetricFamily family = new(name, unit, type, help);
        foreach (var (item, labels) in items)
            addPoints(family, item, labels);
        return family;
    }
}
