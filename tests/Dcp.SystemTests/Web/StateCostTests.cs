using System.Globalization;
using System.Text.Json;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>The operator sees that each call of a function with dynamic SQL costs a probe and a reset.</summary>
public sealed class StateCostTests(PostgresFixture postgres, BrowserFixture browser) : IClassFixture<BrowserFixture>
{
    private const string FunctionName = "\"<img src=x>\"";
    private const string CallSql = $"select {FunctionName}('select 1')";
    private const string Reason = "calls <img src=x>, which runs EXECUTE with SQL that dcp cannot predict";

    private readonly int _webPort = Ports.Reserve();
    private readonly PoolerConfig _config = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task The_console_the_metrics_and_the_page_name_the_statement_and_its_reason()
    {
        await using var pooler = await StartAsync();
        await using var client = await pooler.ConnectAsync("app", Users.Admin);
        var problems = await Eventually.MatchAsync(
            async () =>
            {
                for (var i = 0; i < 200; i++)
                    await client.ExecuteAsync(CallSql);
                return (await pooler.ConsoleAsync("SHOW PROBLEMS")).Output;
            },
            text => text.Contains(Reason, StringComparison.Ordinal),
            seconds: 120
        );

        Assert.StartsWith($"state|app/{Users.Admin}|", problems, StringComparison.Ordinal);
        Assert.Contains("harmless_functions", problems, StringComparison.Ordinal);

        // dcp updates the counters after the response. The next statement waits for that update.
        await client.ExecuteAsync("select 1");
        var before = await GetCostsAsync(pooler);
        for (var i = 0; i < 10; i++)
            await client.ExecuteAsync(CallSql);
        await client.ExecuteAsync("select 1");
        var (probes, resets) = await GetCostsAsync(pooler);
        Assert.Equal((before.Probes + 10, before.Resets + 10), (probes, resets));
        Assert.Contains(
            $"|select {FunctionName}(?)|{Reason}\n",
            (await pooler.ConsoleAsync("SHOW STATE_CAUSES")).Output,
            StringComparison.Ordinal
        );

        using HttpClient http = new() { BaseAddress = new Uri($"http://127.0.0.1:{_webPort}") };
        var metrics = await http.GetStringAsync(new Uri("/metrics", UriKind.Relative), Cancellation);
        Assert.Matches($@"\ndcp_pool_state_questions_total\{{[^}}]*\}} {probes}\n", metrics);
        Assert.Matches($@"\ndcp_pool_state_cleanings_total\{{[^}}]*\}} {resets}\n", metrics);
        Assert.DoesNotContain("<img", metrics, StringComparison.Ordinal);
        using var status = JsonDocument.Parse(
            await http.GetStringAsync(new Uri("/api/status", UriKind.Relative), Cancellation)
        );
        Assert.Equal(probes, status.RootElement.GetProperty("pools")[0].GetProperty("questions").GetInt64());

        var page = await browser.OpenPageAsync();
        await page.GoToAsync(http.BaseAddress.ToString());
        await page.WaitForFunctionAsync(
            $"() => document.querySelector('#causes').innerText.includes('{Reason}')",
            BrowserFixture.WaitOptions
        );
        Assert.Equal(0, await page.EvaluateExpressionAsync<int>("document.images.length"));
        await page.BrowserContext.CloseAsync();

        _config.Databases["app"] += " harmless_functions=tidy";
        await client.ExecuteAsync($"alter function {FunctionName} rename to tidy");
        await pooler.ReloadAsync(_config);
        await pooler.WaitForEndOfProblemAsync("state|", async () =>
        {
            for (var i = 0; i < 20; i++)
                await client.ExecuteAsync("select tidy('select 1')");
        });
    }

    private async Task<PoolerProcess> StartAsync()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using (var direct = await Connections.OpenAsync(postgres.Port, database, Users.Admin))
            await direct.ExecuteAsync(
                $"create function {FunctionName}(q text) returns void language plpgsql as 'begin execute q; end'"
            );
        _config.ExtraSections = $"[web]\nlisten = 127.0.0.1:{_webPort}";
        _config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname={database}";
        _config.Settings["pool_mode"] = "transaction";
        var pooler = await DcpProcess.StartAsync(_config.WithoutBackgroundWork());
        await pooler.WaitForLogAsync("(web)");
        return pooler;
    }

    private static async Task<(long Probes, long Resets)> GetCostsAsync(PoolerProcess pooler)
    {
        var row = (await pooler.ConsoleAsync("SHOW STATE_COSTS")).Output.Trim().Split('|');
        return (long.Parse(row[3], CultureInfo.InvariantCulture), long.Parse(row[4], CultureInfo.InvariantCulture));
    }
}
