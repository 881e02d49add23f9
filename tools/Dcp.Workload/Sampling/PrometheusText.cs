using System.Globalization;

namespace Dcp.Workload.Sampling;

/// <summary>
/// Parses the Prometheus text format, as in CockroachDB's <c>_status/vars</c>. Each metric is summed across its labels
/// (nodes, stores, tenants), and histogram buckets are kept by bound. Series labeled by application or database are
/// ignored, because the cluster also reports their sum.
/// </summary>
internal sealed class PrometheusText
{
    private const string BucketSuffix = "_bucket";

    private readonly Dictionary<string, double> _values = new(StringComparer.Ordinal);
    private readonly Dictionary<string, SortedDictionary<double, double>> _buckets = new(StringComparer.Ordinal);

    private PrometheusText() { }

    /// <summary>Counters and gauges by name.</summary>
    public IReadOnlyDictionary<string, double> Values => _values;

    /// <summary>Cumulative counts by upper bound, keyed by the metric name including <c>_bucket</c>.</summary>
    public IReadOnlyDictionary<string, SortedDictionary<double, double>> Buckets => _buckets;

    /// <summary>The build's tag (<c>v25.2.1</c>), a label of <c>build_timestamp</c>; null when there is none.</summary>
    public string? BuildTag { get; private set; }

    /// <summary>Reads all valid lines, and ignores the others.</summary>
    public static PrometheusText Parse(string text)
    {
        PrometheusText result = new();
        foreach (var raw in text.AsSpan().EnumerateLines())
        {
            var line = raw.Trim();
            if (line.Length > 0 && line[0] != '#')
                result.Add(line);
        }

        return result;
    }

    private void Add(ReadOnlySpan<char> line)
    {
        var openBrace = line.IndexOf('{');
        var closeBrace = line.LastIndexOf('}');
        var labels = openBrace >= 0 && closeBrace > openBrace ? line[(openBrace + 1)..closeBrace] : default;
        var head = openBrace >= 0 ? line[..openBrace] : line;
        var rest = openBrace >= 0 ? line[(closeBrace + 1)..] : line;
        var spaceIndex = openBrace >= 0 ? -1 : head.IndexOf(' ');
        if (openBrace < 0 && spaceIndex < 0)
            return;
        var name = (openBrace >= 0 ? head : head[..spaceIndex]).ToString();
        rest = (openBrace >= 0 ? rest : rest[spaceIndex..]).Trim();

        // A timestamp may follow the value.
        var end = rest.IndexOf(' ');
        if (!TryParseNumber(end < 0 ? rest : rest[..end], out var value))
            return;
        if (IsPerAppOrDatabase(labels))
            return;
        if (name == "build_timestamp")
            BuildTag ??= FindLabel(labels, "tag");
        if (
            name.EndsWith(BucketSuffix, StringComparison.Ordinal)
            && FindLabel(labels, "le") is { } boundText
            && TryParseNumber(boundText, out var upperBound)
        )
        {
            if (!_buckets.TryGetValue(name, out var counts))
                _buckets[name] = counts = [];
            counts[upperBound] = counts.GetValueOrDefault(upperBound) + value;
        }
        else
        {
            _values[name] = _values.GetValueOrDefault(name) + value;
        }
    }

    private static bool IsPerAppOrDatabase(ReadOnlySpan<char> labels) =>
        FindLabel(labels, "application_name") is not null || FindLabel(labels, "database") is not null;

    private static string? FindLabel(ReadOnlySpan<char> labels, string name)
    {
        var labelPrefix = name + "=\"";
        for (var from = 0; from < labels.Length; )
        {
            var index = labels[from..].IndexOf(labelPrefix, StringComparison.Ordinal);
            if (index < 0)
                return null;
            index += from;
            from = index + labelPrefix.Length;
            if (index > 0 && labels[index - 1] != ',' && labels[index - 1] != ' ')
                continue;
            var length = labels[from..].IndexOf('"');
            return length < 0 ? null : labels.Slice(from, length).ToString();
        }

        return null;
    }

    private static bool TryParseNumber(ReadOnlySpan<char> text, out double value)
    {
        value = double.PositiveInfinity;
        return text is "+Inf" || double.TryParse(text, NumberStyles.Float, CultureInfo.InvariantCulture, out value);
    }
}
