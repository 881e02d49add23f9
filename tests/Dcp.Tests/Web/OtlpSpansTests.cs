using Dcp.Server.Config;
using Dcp.Server.Web.Otlp;
using Dcp.SystemTests.Support;
using Dcp.Tests.Simulation;

namespace Dcp.Tests.Web;

/// <summary>Statements as spans (otlp_traces_endpoint), as a receiver gets them.</summary>
public sealed class OtlpSpansTests
{
    private const string TraceId = "5bd66ef5095369c7b0d1f8f4bd33716a";
    private const string ParentSpanId = "c532cb4098ac3dd2";

    [Fact]
    public async Task A_statement_span_joins_the_application_s_trace_and_has_a_child_wait_span()
    {
        await using OtlpReceiver receiver = new();
        await using var world = Start(receiver.Port, "0%");
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 900");
        world.Run();
        two.SendQuery($"sleep 100 /*traceparent='00-{TraceId}-{ParentSpanId}-01'*/");
        world.AdvanceSeconds(2);
        one.Execute($"echo 1 /*traceparent='00-{TraceId}-{ParentSpanId}-00'*/");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);

        var (path, contentType, _, body) = await receiver.ReadRequestAsync();
        Assert.Equal(("/v1/traces", "application/x-protobuf"), (path, contentType));
        var resource = OtlpReader.ReadSpans(body).Node("resource_spans");
        Assert.Equal("dcp", resource.Node("resource").Attributes["service.name"]);
        var spans = resource.Node("scope_spans").Nodes("spans").ToArray();
        Assert.Equal(2, spans.Length);
        var (statementSpan, waitSpan) = (spans[0], spans[1]);
        Assert.Equal(
            (TraceId, ParentSpanId),
            (GetHexField(statementSpan, "trace_id"), GetHexField(statementSpan, "parent_span_id"))
        );
        Assert.Equal(
            (TraceId, GetHexField(statementSpan, "span_id")),
            (GetHexField(waitSpan, "trace_id"), GetHexField(waitSpan, "parent_span_id"))
        );
        Assert.Equal((1_000_000_000UL, 900_000_000UL), (GetDurationNanos(statementSpan), GetDurationNanos(waitSpan)));
        Assert.Equal(statementSpan.Value<ulong>("start_time_unix_nano"), waitSpan.Value<ulong>("start_time_unix_nano"));
        Assert.Equal(
            ("SLEEP", 3UL, "wait for a server", 1UL),
            (
                statementSpan.Value<string>("name"),
                statementSpan.Value<ulong>("kind"),
                waitSpan.Value<string>("name"),
                waitSpan.Value<ulong>("kind")
            )
        );
        Assert.Equal(
            new Dictionary<string, string>
            {
                ["db.system.name"] = "postgresql",
                ["db.namespace"] = "app",
                ["db.query.text"] = "sleep ?",
                ["db.operation.name"] = "SLEEP",
                ["db.query.summary"] = "SLEEP",
                ["db.client.connection.pool.name"] = "app/alice",
                ["server.address"] = "10.0.0.1",
                ["server.port"] = "5432",
                ["db.response.returned_rows"] = "0",
            },
            statementSpan.Attributes
        );
        Assert.False(statementSpan.Has("status"));
        world.AssertClean();
    }

    [Fact]
    public async Task At_a_share_of_100_percent_each_statement_is_sent_with_its_error_code()
    {
        await using OtlpReceiver receiver = new();
        await using var world = Start(receiver.Port, "100%");
        world.Login().Execute("fail 42P01");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);

        var span = OtlpReader
            .ReadSpans((await receiver.ReadRequestAsync()).Body)
            .Node("resource_spans")
            .Node("scope_spans")
            .Node("spans");
        Assert.Equal((32, 16), (GetHexField(span, "trace_id").Length, GetHexField(span, "span_id").Length));
        Assert.False(span.Has("parent_span_id"));
        Assert.Equal(2UL, span.Node("status").Value<ulong>("code"));
        Assert.Equal(("42P01", "42P01"), (span.Attributes["error.type"], span.Attributes["db.response.status_code"]));
        world.AssertClean();
    }

    [Fact]
    public async Task Rejected_spans_are_counted_as_dropped_and_logged_once()
    {
        await using OtlpReceiver receiver = new() { ResponseStatus = 500 };
        await using var world = Start(receiver.Port, "100%");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);
        var client = world.Login();
        for (var i = 0; i < 3; i++)
        {
            client.Execute("echo 1");
            await receiver.ReadRequestAsync();
        }

        await exporter.DisposeAsync();
        Assert.Equal((0, 3), (world.Pooler.Host.Spans.SentCount, world.Pooler.Host.Spans.DroppedCount));
        Assert.Equal(1, world.Log.Count("returned 500"));
        world.AssertClean();
    }

    [Fact]
    public async Task Db_namespace_is_the_real_database_and_the_pool_name_has_the_alias()
    {
        await using OtlpReceiver receiver = new();
        await using var world = Start(receiver.Port, "100%", "[databases]\nalias = host=10.0.0.1 dbname=app");
        world.Login("alice", "alias").Execute("echo 1");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);

        var attributes = OtlpReader
            .ReadSpans((await receiver.ReadRequestAsync()).Body)
            .Node("resource_spans")
            .Node("scope_spans")
            .Nodes("spans")
            .First()
            .Attributes;
        Assert.Equal(
            ("app", "alias/alice"),
            (attributes["db.namespace"], attributes["db.client.connection.pool.name"])
        );
        world.AssertClean();
    }

    [Theory]
    [InlineData(429)]
    [InlineData(503)]
    public async Task Spans_that_an_overloaded_receiver_rejects_are_sent_again(int status)
    {
        await using OtlpReceiver receiver = new() { ResponseStatus = status };
        await using var world = Start(receiver.Port, "100%");
        world.Login().Execute("echo 1");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);
        await receiver.ReadRequestAsync();
        receiver.ResponseStatus = 200;

        Assert.Equal((1, 0), await WaitForSpanCountsAsync(world));
        world.AssertClean();
    }

    [Fact]
    public async Task Spans_are_sent_again_after_a_refused_connection()
    {
        var port = Ports.Reserve();
        await using var world = Start(port, "100%");
        world.Login().Execute("echo 1");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);
        await WaitUntilAsync(() => world.Log.Count("Connection refused") > 0);

        await using OtlpReceiver receiver = new(port);

        Assert.Equal((1, 0), await WaitForSpanCountsAsync(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_refused_connection_causes_no_pause()
    {
        await using var world = Start(Ports.Reserve(), "100%");
        var config = world.Pooler.Host.Registry.Config.Metrics!;
        using OtlpSender sender = new(
            "spans",
            config.TracesEndpoint!,
            config.OtlpInterval,
            config,
            world.Pooler.Version,
            world.Pooler.Host.Log,
            TimeProvider.System
        );

        var result = await sender.SendAsync([0], config.OtlpTimeout, CancellationToken.None);

        Assert.Equal((true, TimeSpan.Zero), (result.IsRetryable, result.RetryAfter));
    }

    [Fact]
    public async Task Nothing_is_sent_before_Retry_After_has_passed()
    {
        await using OtlpReceiver receiver = new() { ResponseStatus = 429, RetryAfter = "1800" };
        await using var world = Start(receiver.Port, "100%");
        world.Login().Execute("echo 1");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);
        await receiver.ReadRequestAsync();
        await WaitUntilAsync(() => world.Log.Count("retrying in 1800 s") == 1);
        Assert.Equal(0, world.Pooler.Host.Spans.DroppedCount);

        await exporter.DisposeAsync();
        Assert.Empty(receiver.Requests);
        Assert.Equal((0, 1), await WaitForSpanCountsAsync(world));
        world.AssertClean();
    }

    [Fact]
    public async Task Only_the_rejected_spans_of_an_accepted_message_are_lost()
    {
        // ExportTraceServiceResponse { partial_success { rejected_spans: 1 } }
        await using OtlpReceiver receiver = new() { ResponseBody = [0x0a, 0x02, 0x08, 0x01] };
        await using var world = Start(receiver.Port, "100%");
        var client = world.Login();
        for (var i = 0; i < 3; i++)
            client.Execute("echo 1");
        await using OtlpExporter exporter = new(world.Pooler, TimeProvider.System);
        exporter.Configure(world.Pooler.Host.Registry.Config.Metrics);

        Assert.Equal((2, 1), await WaitForSpanCountsAsync(world, spanCount: 3));
        world.AssertClean();
    }

    [Theory]
    [InlineData("0.1%", 0.001)]
    [InlineData("100", 1)]
    public void Otlp_traces_share_is_parsed_as_a_percentage(string text, double share)
    {
        var (config, _) = ConfigLoader.LoadText(
            "[pgbouncer]\nauth_type = any\n[databases]\na = host=x user=u\n[metrics]\n"
                + $"otlp_traces_endpoint = http://127.0.0.1:4318\notlp_traces_share = {text}\n",
            "file"
        );

        Assert.Equal("http://127.0.0.1:4318/v1/traces", $"{config!.Metrics!.TracesEndpoint}");
        Assert.Equal(share, config.Metrics.TraceSampleRate, precision: 9);
    }

    private static World Start(int port, string share, string extraConfig = "") =>
        World.Start(
            $"""
            default_pool_size = 1
            {extraConfig}
            [metrics]
            otlp_traces_endpoint = http://127.0.0.1:{port}
            otlp_traces_share = {share}
            otlp_interval = 0.1
            otlp_timeout = 60
            """
        );

    private static async Task<(long Sent, long Dropped)> WaitForSpanCountsAsync(World world, int spanCount = 1)
    {
        var queue = world.Pooler.Host.Spans;
        await WaitUntilAsync(() => queue.SentCount + queue.DroppedCount >= spanCount);
        return (queue.SentCount, queue.DroppedCount);
    }

    private static async Task WaitUntilAsync(Func<bool> condition)
    {
        for (var i = 0; i < 6000 && !condition(); i++)
            await Task.Delay(10, TestContext.Current.CancellationToken);
        Assert.True(condition());
    }

    private static string GetHexField(OtlpNode span, string name) => Convert.ToHexStringLower(span.Value<byte[]>(name));

    private static ulong GetDurationNanos(OtlpNode span) =>
        span.Value<ulong>("end_time_unix_nano") - span.Value<ulong>("start_time_unix_nano");
}
