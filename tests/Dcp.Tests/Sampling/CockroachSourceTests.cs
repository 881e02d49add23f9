using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Workload.Results;
using Dcp.Workload.Sampling;

namespace Dcp.Tests.Sampling;

public sealed class CockroachSourceTests
{
    private readonly ManualTime _time = new();

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task All_charts_have_their_metrics_by_name_and_unit()
    {
        var values = await ReadTwiceAsync("v25.2.1");

        Assert.Equal(
            new SortedDictionary<string, double>
            {
                // Two seconds between the pages.
                [MetricKeys.Queries] = 50,
                [MetricKeys.NewSessions] = 1.5,
                [MetricKeys.FailedSessions] = 1,
                [MetricKeys.Contention] = 2,
                [MetricKeys.Restarts] = 1.5,
                [MetricKeys.DiskReads] = 15,
                [MetricKeys.DiskWrites] = 35,

                [MetricKeys.OpenSessions] = 64,
                [MetricKeys.ActiveSessions] = 12,
                [MetricKeys.OpenTransactions] = 17,
                [MetricKeys.DatabaseCpu] = 43,
                [MetricKeys.DatabaseMemory] = 1024,
                [MetricKeys.GoAllocated] = 200,
                [MetricKeys.CgoAllocated] = 100,
                [MetricKeys.SqlMemory] = 8,

                // Converted from ns to ms; the 99th percentile lies in the middle of the bucket from 3 to 10
                // ms.
                [MetricKeys.ServiceP50] = 0.555556,
                [MetricKeys.ServiceP99] = 6.5,
                [MetricKeys.KvP50] = 1,
                [MetricKeys.KvP99] = 1.98,
                [MetricKeys.WalSyncP99] = 3.96,
                [MetricKeys.CommitP50] = 0.5,
                [MetricKeys.CommitP99] = 0.99,
                [MetricKeys.AdmissionWaitP99] = 4.95,
                [MetricKeys.SchedulingP50] = 0.1,
                [MetricKeys.SchedulingP99] = 0.198,

                // Microseconds in version 25: 250,000 of them in two seconds are 125 ms per second.
                [MetricKeys.SlotsExhausted] = 125,
                [MetricKeys.TokensExhausted] = 20,
            },
            new SortedDictionary<string, double>(
                values.ToDictionary(pair => pair.Key, pair => Math.Round(pair.Value, 6))
            )
        );
    }

    [Theory]
    [InlineData("v25.4.9", 125)]
    [InlineData("v26.1.0", 0.125)]
    [InlineData("v26.2.0-alpha.1", 0.125)]
    public async Task Exhausted_durations_are_microseconds_before_version_26_and_nanoseconds_since(
        string version,
        double expected
    ) => Assert.Equal(expected, (await ReadTwiceAsync(version))[MetricKeys.SlotsExhausted], 9);

    [Fact]
    public async Task Without_a_version_nothing_is_guessed()
    {
        var values = await ReadTwiceAsync("unknown");

        Assert.False(values.ContainsKey(MetricKeys.SlotsExhausted));
        Assert.Equal(64, values[MetricKeys.OpenSessions]);
    }

    [Fact]
    public void A_counter_reset_yields_no_rate()
    {
        CockroachMetrics metrics = new(_time);
        metrics.Translate(PrometheusText.Parse(CockroachPage.AtStep(9)), "", new Dictionary<string, double>());
        _time.Advance(1);
        Dictionary<string, double> values = [];

        metrics.Translate(PrometheusText.Parse(CockroachPage.AtStep(0)), "", values);

        Assert.False(values.ContainsKey(MetricKeys.Queries));
        Assert.False(values.ContainsKey(MetricKeys.ServiceP99));
        Assert.Equal(64, values[MetricKeys.OpenSessions]);
    }

    [Theory]
    [InlineData(3, 43, 45)]
    [InlineData(1, 129, 15)]
    public void Nodes_are_added_up_and_hosts_are_not_counted_twice(
        int hostCount,
        double expectedCpu,
        double expectedReads
    )
    {
        CockroachMetrics metrics = new(_time, nodeCount: 3, hostCount);
        metrics.Translate(Pages(1), "", new Dictionary<string, double>());
        _time.Advance(2);
        Dictionary<string, double> values = [];

        metrics.Translate(Pages(2), "", values);

        Assert.Equal((3 * 64, 150), (values[MetricKeys.OpenSessions], values[MetricKeys.Queries]));
        Assert.Equal(
            (expectedCpu, expectedReads),
            (Math.Round(values[MetricKeys.DatabaseCpu], 6), values[MetricKeys.DiskReads])
        );

        static PrometheusText Pages(int step) =>
            PrometheusText.Parse(string.Join('\n', Enumerable.Repeat(CockroachPage.AtStep(step), 3)));
    }

    [Theory]
    [InlineData("a 1\na{x=\"1\"} 2\n# a 9\nnonsense\nb{ 3\nc{y=\"}\"} 4 1700000000\n", "a=3 c=4")]
    [InlineData("nan NaN\nplus +Inf\n", "nan=NaN plus=Infinity")]
    [InlineData("", "")]
    public void Text_is_read_line_by_line(string text, string expected) =>
        Assert.Equal(
            expected,
            string.Join(
                ' ',
                PrometheusText
                    .Parse(text)
                    .Values.Select(pair => FormattableString.Invariant($"{pair.Key}={pair.Value}"))
            )
        );

    [Fact]
    public void Statements_are_the_difference_of_two_polls()
    {
        Dictionary<string, double[]> firstPoll = new()
        {
            ["UPDATE a"] = [10, 0.5, 10, 0.1],
            ["SELECT gone"] = [5, 1, 5, 0],
        };
        Dictionary<string, double[]> lastPoll = new()
        {
            ["UPDATE a"] = [30, 1.5, 50, 0.4],
            ["SELECT gone"] = [5, 1, 5, 0],
            ["INSERT b"] = [2, 4, 2, 0],
            ["SELECT FROM crdb_internal.statement_statistics"] = [1, 1, 1, 0],
        };

        var statements = CockroachStatements.GetActivityBetween(firstPoll, lastPoll);

        Assert.Equal(
            [new StatementActivity("INSERT b", 2, 4000, 2, 0), new StatementActivity("UPDATE a", 20, 1000, 40, 300)],
            statements
        );
        Assert.Equal(50, statements[1].MeanMs);
    }

    private async Task<Dictionary<string, double>> ReadTwiceAsync(string version)
    {
        using TcpListener listener = new(IPAddress.Loopback, 0);
        listener.Start();
        List<string> requests = [];
        var serverTask = ServeAsync(listener, version, requests);
        CockroachSource source = new([new Uri($"http://{listener.LocalEndpoint}")], "CockroachDB", _time);
        await using (source)
        {
            await source.ReadAsync(new Dictionary<string, double>(), Cancellation);
            _time.Advance(2);
            Dictionary<string, double> values = [];
            await source.ReadAsync(values, Cancellation);
            await serverTask;
            Assert.Equal(["GET /_status/vars HTTP/1.1", "GET /_status/vars HTTP/1.1"], requests);
            return values;
        }
    }

    /// <summary>Answers two requests with two pages.</summary>
    private static async Task ServeAsync(TcpListener listener, string version, List<string> requests)
    {
        for (var step = 1; step <= 2; step++)
        {
            using var client = await listener.AcceptTcpClientAsync(Cancellation);
            using StreamReader reader = new(client.GetStream());
            requests.Add(await reader.ReadLineAsync(Cancellation) ?? "");
            while (await reader.ReadLineAsync(Cancellation) is { Length: > 0 })
            {
                // Headers.
            }

            var body = Encoding.UTF8.GetBytes(CockroachPage.AtStep(step, version));
            var head = Encoding.ASCII.GetBytes(
                $"HTTP/1.1 200 OK\r\nContent-Type: text/plain\r\nContent-Length: {body.Length}\r\nConnection: close\r\n\r\n"
            );
            await client.GetStream().WriteAsync((byte[])[.. head, .. body], Cancellation);
        }
    }
}
