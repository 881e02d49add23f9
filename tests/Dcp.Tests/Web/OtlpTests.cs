using CsCheck;
using Dcp.Server.Config;
using Dcp.Server.Web.Otlp;
using Dcp.Tests.Admin;
using Dcp.Tests.Sampling;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Web;

public sealed class OtlpTests
{
    [Fact]
    public async Task Metrics_are_exported_under_OpenTelemetry_s_conventional_names()
    {
        await using OtlpReceiver receiver = new();
        await using var harness = await PoolerHarness.StartAsync();
        harness.Connect("a", "app").Query("SELECT 1");
        await using OtlpExporter exporter = new(harness.Pooler, TimeProvider.System);
        exporter.Configure(
            CreateConfig(receiver) with
            {
                Headers = [new("X-Key", "secret")],
                Attributes = [new("deployment.environment.name", "test"), new("service.name", "front")],
            }
        );

        var (path, contentType, keyHeader, body) = await receiver.ReadRequestAsync();
        Assert.Equal(("/v1/metrics", "application/x-protobuf", "secret"), (path, contentType, keyHeader));
        var resource = OtlpReader.Read(body).Node("resource_metrics");
        var resourceAttributes = resource.Node("resource").Attributes;
        Assert.Equal(
            ("front", "test"),
            (resourceAttributes["service.name"], resourceAttributes["deployment.environment.name"])
        );
        Assert.Equal(Environment.MachineName, resourceAttributes["host.name"]);
        Assert.Equal("dcp", resource.Node("scope_metrics").Node("scope").Value<string>("name"));
        var metrics = resource
            .Node("scope_metrics")
            .Nodes("metrics")
            .ToDictionary(metric => metric.Value<string>("name"));

        var connectionCountMetric = metrics["db.client.connection.count"];
        Assert.Equal("{connection}", connectionCountMetric.Value<string>("unit"));
        Assert.False(connectionCountMetric.Node("sum").Has("is_monotonic"));
        Assert.Equal(2UL, connectionCountMetric.Node("sum").Value<ulong>("aggregation_temporality"));
        Assert.Equal(
            ["idle", "used"],
            connectionCountMetric
                .Node("sum")
                .Nodes("data_points")
                .Select(point => point.Attributes["db.client.connection.state"])
        );
        Assert.All(connectionCountMetric.Node("sum").Nodes("data_points"), point =>
            Assert.True(point.Value<ulong>("start_time_unix_nano") <= point.Value<ulong>("time_unix_nano"))
        );
        Assert.Equal(1UL, metrics["dcp.pool.transactions"].Node("sum").Value<ulong>("is_monotonic"));
        Assert.Equal(1.0, metrics["dcp.pool.transactions"].Node("sum").Node("data_points").Value<double>("as_double"));
        Assert.Equal(1.0, metrics["dcp.ready"].Node("gauge").Node("data_points").Value<double>("as_double"));

        var durationMetric = metrics["db.client.operation.duration"];
        var histogram = durationMetric.Node("exponential_histogram").Node("data_points");
        Assert.Equal("s", durationMetric.Value<string>("unit"));
        Assert.Equal("postgresql", histogram.Attributes["db.system.name"]);
        Assert.Equal("app/app", histogram.Attributes["db.client.connection.pool.name"]);
        Assert.Equal(1UL, histogram.Value<ulong>("count"));
    }

    [Fact]
    public async Task A_measured_wait_falls_into_the_matching_histogram_bucket()
    {
        await using var harness = await PoolerHarness.StartAsync("default_pool_size = 1");
        var first = harness.Connect("a", "app");
        var second = harness.Connect("b", "app");
        first.Query("BEGIN");
        second.Query("SELECT 1");
        harness.Transport.Advance(TimeSpan.FromSeconds(2));
        first.Query("COMMIT");
        await using OtlpReceiver receiver = new();
        await using OtlpExporter exporter = new(harness.Pooler, TimeProvider.System);
        exporter.Configure(CreateConfig(receiver));

        var waitHistogram = OtlpReader
            .Read((await receiver.ReadRequestAsync()).Body)
            .Node("resource_metrics")
            .Node("scope_metrics")
            .Nodes("metrics")
            .Single(metric => metric.Value<string>("name") == "db.client.connection.wait_time")
            .Node("exponential_histogram")
            .Nodes("data_points")
            .Single(point => point.Attributes["db.client.connection.pool.name"] == "app/app");
        var buckets = waitHistogram.Node("positive");
        var scale = waitHistogram.Value<long>("scale");
        var counts = buckets.Value<List<ulong>>("bucket_counts");
        var index = buckets.Value<long>("offset") + counts.Count - 1;
        var upperBound = Math.Pow(2, (index + 1) / Math.Pow(2, scale));
        var lowerBound = Math.Pow(2, index / Math.Pow(2, scale));

        Assert.True(lowerBound < 2 && upperBound >= 2, $"2 s is not within {lowerBound} to {upperBound}");
        Assert.Equal(
            waitHistogram.Value<ulong>("count"),
            waitHistogram.Value<ulong>("zero_count") + counts.Aggregate(0UL, (sum, count) => sum + count)
        );
    }

    [Fact]
    public async Task A_failing_receiver_and_its_recovery_are_each_logged_once()
    {
        LogLines log = new();
        await using OtlpReceiver receiver = new() { ResponseStatus = 503 };
        await using var harness = await PoolerHarness.StartAsync(logger: log);
        await using OtlpExporter exporter = new(harness.Pooler, TimeProvider.System);
        exporter.Configure(CreateConfig(receiver));
        for (var i = 0; i < 3; i++)
            await receiver.ReadRequestAsync();
        receiver.ResponseStatus = 200;
        await WaitForLogAsync(log, "is accepting metrics again");

        // ExportMetricsServiceResponse { partial_success { rejected_data_points: 3, error_message: "no" } }
        receiver.ResponseBody = [0x0a, 0x06, 0x08, 0x03, 0x12, 0x02, (byte)'n', (byte)'o'];
        await WaitForLogAsync(log, "3 of the metrics were rejected: no");
        Assert.Single(log.Lines, line => line.Contains("returned 503", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Stopping_is_quick_and_sends_the_last_metrics()
    {
        LogLines log = new();
        await using OtlpReceiver receiver = new();
        await using var harness = await PoolerHarness.StartAsync(logger: log);
        OtlpExporter exporter = new(harness.Pooler, new ManualTime());
        exporter.Configure(CreateConfig(receiver) with { OtlpInterval = TimeSpan.FromHours(1) });
        await WaitForLogAsync(log, "otlp: sending metrics to");
        await exporter.DisposeAsync();

        Assert.NotEmpty((await receiver.ReadRequestAsync()).Body);
        Assert.Empty(receiver.Requests);
    }

    /// <summary>A native build adds its commit to the version.</summary>
    [Fact]
    public async Task A_version_with_a_commit_is_a_valid_user_agent()
    {
        await using OtlpReceiver receiver = new();
        await using var harness = await PoolerHarness.StartAsync();
        using OtlpSender sender = new(
            "metrics",
            CreateConfig(receiver).OtlpEndpoint!,
            TimeSpan.FromSeconds(1),
            CreateConfig(receiver),
            "dcp 1.2.3 (0a1b2c3)",
            harness.Pooler.Log,
            TimeProvider.System
        );

        Assert.Null(
            (await sender.SendAsync([], TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken)).Problem
        );
    }

    [Theory]
    [InlineData("", "requires otlp_endpoint")]
    [InlineData("otlp_endpoint = collector:4318", "expected an http:// or https:// URL")]
    [InlineData("otlp_endpoint = http://example.com@localhost", "without a user name or password")]
    [InlineData("otlp_endpoint = http://example.com\notlp_interval = 0", "invalid value \"0\" for otlp_interval")]
    [InlineData("otlp_endpoint = http://example.com\nheader a:b = x", "expected name = value")]
    [InlineData("otlp_endpoint = http://example.com\nheader Host = x", "header Host cannot be sent")]
    [InlineData("otlp_endpoint = http://example.com\notlp_intervall = 5", "did you mean")]
    public void Errors_in_the_metrics_section_are_reported(string section, string expectedError)
    {
        var (config, problems) = ConfigLoader.LoadText(
            $"[pgbouncer]\nauth_type = any\n[databases]\na = host=x user=u\n[metrics]\n{section}\n",
            "file"
        );

        Assert.Null(config);
        Assert.Contains(problems, found => found.ToString().Contains(expectedError, StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("http://127.0.0.1:4318", "http://127.0.0.1:4318/v1/metrics")]
    [InlineData("https://example.com/", "https://example.com/v1/metrics")]
    [InlineData("http://[::1]:9090/api/v1/otlp/v1/metrics", "http://[::1]:9090/api/v1/otlp/v1/metrics")]
    public void An_endpoint_without_a_path_gets_the_default_path(string configuredUrl, string endpoint)
    {
        var (config, _) = ConfigLoader.LoadText(
            $"[pgbouncer]\nauth_type = any\n[databases]\na = host=x user=u\n[metrics]\notlp_endpoint = {configuredUrl}\n",
            "file"
        );

        Assert.Equal(endpoint, config!.Metrics!.OtlpEndpoint!.ToString());
    }

    [Fact]
    public void Malformed_responses_are_ignored()
    {
        Assert.Null(OtlpResponse.Read([], "metrics").Problem);
        Assert.Null(OtlpResponse.Read([0x0a, 0xff], "metrics").Problem);
        Assert.Null(OtlpResponse.Read("not protobuf at all"u8, "metrics").Problem);
        Gen.Byte.Array[0, 40]
            .Seeded()
            .Sample(bytes => OtlpResponse.Read(bytes, "metrics").Problem is null or { Length: < 400 }, iter: 10_000);
    }

    private static MetricsConfig CreateConfig(OtlpReceiver receiver) =>
        new()
        {
            OtlpEndpoint = new Uri($"http://127.0.0.1:{receiver.Port}/v1/metrics"),
            OtlpInterval = TimeSpan.FromMilliseconds(100),
            OtlpTimeout = TimeSpan.FromMinutes(1),
        };

    private static async Task WaitForLogAsync(LogLines log, string text)
    {
        for (var i = 0; i < 1200 && !log.Lines.Any(line => line.Contains(text, StringComparison.Ordinal)); i++)
            await Task.Delay(50, TestContext.Current.CancellationToken);
        Assert.Contains(log.Lines, line => line.Contains(text, StringComparison.Ordinal));
    }
}
