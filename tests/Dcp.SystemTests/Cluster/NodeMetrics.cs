using System.Globalization;
using Dcp.SystemTests.Packaging;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cluster;

/// <summary>Scrapes dcp on whole hosts.</summary>
internal static class NodeMetrics
{
    internal const string Address = "127.0.0.1:8404";

    /// <summary>Longer than any alert stays pending.</summary>
    private const int ForecastSeconds = 20 * 60;
    private const int SampleCount = ForecastSeconds / AlertRules.SampleSeconds;
    private const string Uptime = "process_uptime_seconds";

    internal static Task<string> ScrapeAsync(DebianHost node) =>
        node.RunAsync(
            $"python3 -c \"import urllib.request as r; print(r.urlopen('http://{Address}/metrics').read().decode())\""
        );

    /// <summary>Waits until exactly these alerts would fire if the node stayed as it is.</summary>
    internal static Task WaitForAlertsAsync(DebianHost node, params string[] alerts) =>
        Eventually.MatchAsync(
            async () => await AlertRules.TestAsync($"{ForecastSeconds}s", alerts, await ForecastAsync(node)),
            result => result.ExitCode == 0
        );

    /// <summary>Gauges keep their values, and counters keep the rate that they have between two scrapes.</summary>
    private static async Task<List<(string Series, string Values)>> ForecastAsync(DebianHost node)
    {
        var before = Parse(await ScrapeAsync(node));
        await Delay.ElapseAsync(1000);
        var after = Parse(await ScrapeAsync(node));
        var elapsedSamples = (after[(Uptime, "")] - before[(Uptime, "")]) / AlertRules.SampleSeconds;
        List<(string, string)> forecast = [];
        foreach (var ((name, labels), value) in after)
        {
            // This gauge is a past peak, not a state that lasts. Other tests on the machine cause such peaks.
            if (name == "dcp_reactor_delay_max_seconds")
                continue;
            var isCounter = name == Uptime || name.Split('_') is [.., "total" or "bucket"];
            var step = isCounter ? (value - before.GetValueOrDefault((name, labels))) / elapsedSamples : 0;

            // promtool's clock starts at zero.
            var start = name.EndsWith("_timestamp_seconds", StringComparison.Ordinal)
                ? value - TimeProvider.System.GetUtcNow().ToUnixTimeSeconds()
                : value;
            forecast.Add(($"{name}{{job=\"dcp\",{labels}}}", $"{start:F6}+{step:F6}x{SampleCount}"));
        }

        return forecast;
    }

    private static Dictionary<(string Name, string Labels), double> Parse(string page)
    {
        Dictionary<(string, string), double> samples = [];
        foreach (var line in page.Split('\n').Where(line => line is [not '#', ..]))
        {
            var (nameEnd, labelsEnd) = (line.AsSpan().IndexOfAny('{', ' '), line.LastIndexOf(' '));
            samples.Add(
                (line[..nameEnd], line[nameEnd..labelsEnd].Trim('{', '}')),
                double.Parse(line.AsSpan(labelsEnd), CultureInfo.InvariantCulture)
            );
        }

        return samples;
    }
}
