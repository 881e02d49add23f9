using System.Globalization;
using System.Text.Json;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Web;

/// <summary>
/// The distribution's Prometheus scrapes a running dcp, including native histograms, and evaluates every query
/// of docs/grafana.
/// </summary>
public sealed partial class PrometheusTests(PostgresFixture postgres)
{
    private const string PrometheusPath = "/usr/bin/prometheus";
    private const string Token = "0123456789abcdef";

    /// <summary>Panels that are empty when all is well.</summary>
    private static readonly string[] s_panelsAllowedEmpty = ["Targets down", "Not ready"];

    private readonly int _prometheusPort = Ports.Reserve();

    [Fact]
    public async Task Every_dashboard_query_returns_data_and_every_alert_rule_evaluates()
    {
        int webPort = Ports.Reserve(),
            frontendPort = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"""
            [frontend in]
            bind = 127.0.0.1:{frontendPort}
            server here = 127.0.0.1:{postgres.Port} check inter=500
            [web]
            listen = 127.0.0.1:{webPort}
            token prometheus = viewer {Token}
            """;
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        var directory = GuardedProcess.CreateDirectory("dcp-test-prometheus-");
        await File.WriteAllTextAsync(
            Path.Combine(directory, "prometheus.yml"),
            $$"""
            global: { scrape_interval: 500ms, evaluation_interval: 1s }
            rule_files: [ {{AlertRules.FilePath}} ]
            scrape_configs:
              - job_name: dcp
                authorization: { credentials: "{{Token}}" }
                static_configs: [ { targets: [ "127.0.0.1:{{webPort}}" ] } ]

            """,
            TestContext.Current.CancellationToken
        );
        Prerequisites.RequirePackages("prometheus");
        await using var prometheus = await GuardedProcess.StartAsync(
            directory,
            null,
            "TERM",
            TimeSpan.FromSeconds(20),
            [
                PrometheusPath,
                $"--config.file={Path.Combine(directory, "prometheus.yml")}",
                $"--storage.tsdb.path={Path.Combine(directory, "data")}",
                $"--web.listen-address=127.0.0.1:{_prometheusPort}",
            ]
        );

        using CancellationTokenSource stop = new();
        var load = GenerateLoadAsync(pooler, frontendPort, stop.Token);
        await PollUntilAsync("scrapes succeed", async http => await QueryValuesAsync(http, "up") is [1]);
        foreach (var (panel, expression) in ReadPanels())
        {
            await PollUntilAsync($"{panel}: {expression}", async http =>
                (await QueryValuesAsync(http, expression)).Count > 0 || s_panelsAllowedEmpty.Contains(panel)
            );
        }

        await PollUntilAsync("rules are evaluated", async http =>
        {
            JsonElement[] rules =
            [
                .. (await GetAsync(http, "rules"))
                    .GetProperty("groups")
                    .EnumerateArray()
                    .SelectMany(group => group.GetProperty("rules").EnumerateArray()),
            ];
            Assert.NotEmpty(rules);
            Assert.All(rules, rule => Assert.NotEqual("err", rule.GetProperty("health").GetString()));
            return rules.All(rule => rule.GetProperty("health").GetString() == "ok");
        });
        await stop.CancelAsync();
        await load;
    }

    [Fact]
    public async Task Native_histograms_have_all_buckets()
    {
        var webPort = Ports.Reserve();
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{webPort}\n";
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        var directory = GuardedProcess.CreateDirectory("dcp-test-prometheus-");
        await File.WriteAllTextAsync(
            Path.Combine(directory, "prometheus.yml"),
            $"global: {{ scrape_interval: 500ms }}\nscrape_configs:\n  - job_name: dcp\n    static_configs: [ {{ targets: [ \"127.0.0.1:{webPort}\" ] }} ]\n",
            TestContext.Current.CancellationToken
        );
        Prerequisites.RequirePackages("prometheus");
        await using var prometheus = await GuardedProcess.StartAsync(
            directory,
            null,
            "TERM",
            TimeSpan.FromSeconds(20),
            [
                PrometheusPath,
                "--enable-feature=native-histograms",
                $"--config.file={Path.Combine(directory, "prometheus.yml")}",
                $"--storage.tsdb.path={Path.Combine(directory, "data")}",
                $"--web.listen-address=127.0.0.1:{_prometheusPort}",
            ]
        );
        await using var client = await pooler.ConnectAsync();
        for (var i = 0; i < 50; i++)
            await client.ScalarAsync("select 1");

        await PollUntilAsync("50 transactions", async http =>
            await QueryValuesAsync(http, "sum(histogram_count(dcp_transaction_duration_seconds))") is [>= 50]
        );
        await PollUntilAsync("a quantile", async http =>
            await QueryValuesAsync(http, "histogram_quantile(0.5, sum(dcp_transaction_duration_seconds))")
                is [> 0 and < 10]
        );
    }

    /// <summary>
    /// Generates load for every panel until canceled: pools, a frontend, closed connections.
    /// </summary>
    private static async Task GenerateLoadAsync(PoolerProcess pooler, int frontendPort, CancellationToken stop)
    {
        while (!stop.IsCancellationRequested)
        {
            await using (var client = await pooler.ConnectAsync())
                await client.ScalarAsync("select 1");
            await using (var viaFrontend = await Connections.OpenAsync(frontendPort, "app", Users.Trust))
                await viaFrontend.ScalarAsync("select 1");
            await Delay.PaceAsync(50);
        }
    }

    private static IEnumerable<(string Panel, string Expression)> ReadPanels()
    {
        using var document = JsonDocument.Parse(
            File.ReadAllText(Path.Combine(DcpBinary.Root, "docs", "grafana", "dcp.json"))
        );
        foreach (var panel in document.RootElement.GetProperty("panels").EnumerateArray())
        {
            if (!panel.TryGetProperty("targets", out var targets))
                continue;
            foreach (var target in targets.EnumerateArray())
            {
                // Substitutes Grafana's default values for the variables.
                var expression = target
                    .GetProperty("expr")
                    .GetString()!
                    .Replace("$__rate_interval", "30s", StringComparison.Ordinal);
                yield return (panel.GetProperty("title").GetString()!, VariableRegex().Replace(expression, ".*"));
            }
        }
    }

    /// <summary>Returns the value of each series in the result, including NaN.</summary>
    private static async Task<IReadOnlyList<double>> QueryValuesAsync(HttpClient http, string expression)
    {
        var data = await GetAsync(http, $"query?query={Uri.EscapeDataString(expression)}");
        return
        [
            .. data.GetProperty("result")
                .EnumerateArray()
                .Select(series =>
                    double.Parse(
                        series
                            .GetProperty("value")[1]
                            .GetString()!
                            .Replace("Inf", "Infinity", StringComparison.Ordinal),
                        CultureInfo.InvariantCulture
                    )
                ),
        ];
    }

    private static async Task<JsonElement> GetAsync(HttpClient http, string path)
    {
        using var response = await http.GetAsync($"api/v1/{path}", TestContext.Current.CancellationToken);
        var body = await response.Content.ReadAsStringAsync(TestContext.Current.CancellationToken);
        if (response.StatusCode == System.Net.HttpStatusCode.BadRequest)
            Assert.Fail($"{path}: {body}");
        response.EnsureSuccessStatusCode();
        using var document = JsonDocument.Parse(body);
        return document.RootElement.GetProperty("data").Clone();
    }

    /// <summary>Polls the condition for at least two minutes, because Prometheus may not be up yet.</summary>
    private async Task PollUntilAsync(string description, Func<HttpClient, Task<bool>> condition)
    {
        using HttpClient http = new() { BaseAddress = new Uri($"http://127.0.0.1:{_prometheusPort}/") };
        var lastError = "";
        await Eventually.TrueAsync(
            async () =>
            {
                try
                {
                    return await condition(http);
                }
                catch (HttpRequestException exception)
                {
                    lastError = exception.Message;
                    return false;
                }
            },
            () => lastError,
            seconds: 120,
            source: description
        );
    }

    [GeneratedRegex(@"\$(instance|database)")]
    private static partial Regex VariableRegex();
}
