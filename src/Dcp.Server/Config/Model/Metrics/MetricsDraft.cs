using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>The [metrics] section while it is read.</summary>
internal sealed class MetricsDraft(Position at, ProblemList problems)
{
    private const string HeaderKeyword = "header";
    private const string AttributeKeyword = "attribute";

    // The special characters that are allowed in a header's name (RFC 9110, 5.6.2).
    private const string HeaderPunctuation = "!#$%&'*+-.^_`|~";

    private readonly SectionDraft<MetricsConfig> _settings = new(
        "[metrics]",
        new MetricsConfig { At = at },
        MetricsKeys.All,
        ["header NAME", "attribute NAME", .. MetricsKeys.All.Select(known => known.Name)],
        problems
    );
    private readonly Dictionary<string, string> _headers = new(StringComparer.OrdinalIgnoreCase);
    private readonly Dictionary<string, string> _attributes = new(StringComparer.Ordinal);

    public void Add(IniEntry entry)
    {
        switch (entry.Name.Split(' '))
        {
            case [HeaderKeyword, var name]:
                // The value is secret, so it is not shown.
                if (
                    !name.All(c => char.IsAsciiLetterOrDigit(c) || HeaderPunctuation.Contains(c))
                    || entry.Value.Any(c => c is < ' ' or > '~')
                    || IsReservedHeader(name)
                )
                    problems.Error(
                        entry.At,
                        $"[metrics]: header {SettingsTable.Truncate(name)} cannot be sent: it is reserved, or its name "
                            + "or value is not valid in HTTP"
                    );
                else
                    _headers[name] = entry.Value;
                return;
            case [AttributeKeyword, var name]:
                _attributes[name] = entry.Value;
                return;
            default:
                _settings.Apply(entry.Name, entry);
                return;
        }
    }

    public MetricsConfig Build()
    {
        if (!_settings.Has(MetricsKeys.Endpoint) && !_settings.Has(MetricsKeys.TracesEndpoint))
            problems.Error(at, "[metrics] requires otlp_endpoint, such as otlp_endpoint = http://127.0.0.1:4318");
        if (_headers.Count > 0)
        {
            foreach (var authority in FindUnencryptedEndpoints().Distinct())
                problems.Warning(at, $"[metrics]: headers are sent to {authority} unencrypted; use https");
        }

        return _settings.Model with
        {
            Headers = [.. _headers],
            Attributes = [.. _attributes],
        };
    }

    private IEnumerable<string> FindUnencryptedEndpoints() =>
        from endpoint in new[] { _settings.Model.OtlpEndpoint, _settings.Model.TracesEndpoint }
        where endpoint is { Scheme: "http", IsLoopback: false }
        select endpoint.Authority;

    private static bool IsReservedHeader(string name) =>
        name.Equals("Content-Type", StringComparison.OrdinalIgnoreCase)
        || name.Equals("Content-Length", StringComparison.OrdinalIgnoreCase)
        || name.Equals("Host", StringComparison.OrdinalIgnoreCase)
        || name.Equals("Transfer-Encoding", StringComparison.OrdinalIgnoreCase);
}
