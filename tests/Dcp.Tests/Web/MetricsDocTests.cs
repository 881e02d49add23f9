using System.Text.RegularExpressions;
using Dcp.Server.Web.Exporters;
using Dcp.Tests.Admin;
using Dcp.Tests.Conventions;

namespace Dcp.Tests.Web;

/// <summary>Keeps the tables of docs/grafana/README.md equal to dcp's metrics and to the alerts.</summary>
public sealed partial class MetricsDocTests
{
    private const string PagePath = "docs/grafana/README.md";

    /// <summary>Labels that the page explains only once.</summary>
    private static readonly string[] s_commonLabels =
    [
        "db_client_connection_pool_name",
        "db_namespace",
        "kind",
        "owner",
        "target",
        "address",
        "frontend",
    ];

    [Fact]
    public async Task The_page_has_every_metric()
    {
        await using var harness = await PoolerHarness.StartAsync(
            "observe_traffic = 1\n[frontend in]\nbind = 10.0.0.9:7000\nserver one = 10.0.0.1:5432"
        );
        harness.Connect("a", "app").Query("SELECT 1");
        harness.Connect("b", "nonesuch");
        harness.Pooler.Log.DatabaseUnreachable("reports", "no host answers");
        GeneratedPart.Check(
            PagePath,
            "metrics",
            GeneratedPart.FormatTable(
                "metric | kind | meaning",
                MetricsCollector
                    .Collect(harness.Pooler, TimeProvider.System)
                    .Select(family =>
                        $"`{family.PrometheusName}{FormatLabels(family)}` | {GetKind(family)} | {family.Help}"
                    )
            )
        );
    }

    [Fact]
    public void The_page_has_every_alert() =>
        GeneratedPart.Check(
            PagePath,
            "alerts",
            GeneratedPart.FormatTable(
                "alert | severity | fires when | what to do",
                from Match match in AlertRegex().Matches(Repository.Read("docs/grafana/alerts.yml"))
                select $"`{match.Groups[1].Value}` | {match.Groups[2].Value} | {StripTemplates(match.Groups[3].Value)} | "
                    + StripTemplates(match.Groups[4].Value)
            )
        );

    private static string FormatLabels(MetricFamily family)
    {
        var labels = family
            .Points.SelectMany(point => point.Labels)
            .Select(label => PrometheusNames.Convert(label.Name))
            .Distinct()
            .Except(s_commonLabels);
        var text = string.Join(',', labels);
        return text.Length > 0 ? $"{{{text}}}" : "";
    }

    private static string GetKind(MetricFamily family) =>
        family.Type is MetricType.Counter or MetricType.Histogram ? family.Type.ToString().ToLowerInvariant() : "gauge";

    /// <summary>Replaces the parts that Prometheus fills in by an ellipsis.</summary>
    private static string StripTemplates(string text) => TemplateRegex().Replace(text.Trim('"'), "…");

    [GeneratedRegex(
        @"- alert: (\w+)\n.*?severity: (\w+).*?summary: ([^\n]*)\n\s*description: ([^\n]*)",
        RegexOptions.Singleline
    )]
    private static partial Regex AlertRegex();

    [GeneratedRegex(@"\{\{.*?\}\}")]
    private static partial Regex TemplateRegex();
}
