using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;
using Dcp.Terminal;
using Dcp.Workload.Running.Metrics;
using Dcp.Workload.Statistics;

namespace Dcp.Tests.Workload;

public sealed class MetricsEndpointTests
{
    [Fact]
    public async Task Metrics_are_served_until_the_endpoint_is_disposed()
    {
        var port = Ports.Reserve().ToString(CultureInfo.InvariantCulture);
        using HttpClient client = new();
        var endpoint = MetricsEndpoint.Listen(port);
        await using (endpoint)
        {
            endpoint.SetSnapshotSource(() =>
                new RunSnapshot("flights", "direct", 8, 7, [], new LatencyHistogram(), [], [], 0, 0)
            );
            var text = await client.GetStringAsync(
                $"http://127.0.0.1:{port}/metrics",
                TestContext.Current.CancellationToken
            );

            Assert.Contains(
                "dcp_workload_connections_open{workload=\"flights\",target=\"direct\"} 7\n",
                text,
                StringComparison.Ordinal
            );
            using var rootResponse = await client.GetAsync(
                $"http://127.0.0.1:{port}/",
                TestContext.Current.CancellationToken
            );
            Assert.Equal(HttpStatusCode.NotFound, rootResponse.StatusCode);
        }

        await Assert.ThrowsAsync<HttpRequestException>(() =>
            client.GetStringAsync($"http://127.0.0.1:{port}/metrics", TestContext.Current.CancellationToken)
        );
    }

    /// <summary>
    /// Prometheus scrapes at any time. In a hundred starts, some requests arrive between listen and the first accept.
    /// </summary>
    [Fact]
    public async Task Requests_at_the_moment_of_the_start_are_answered()
    {
        for (var attempt = 0; attempt < 100; attempt++)
        {
            var port = Ports.Reserve();
            Task<string>[] earlyRequests =
            [
                .. Enumerable.Range(0, 2).Select(_ => Task.Run(() => QueryUntilListeningAsync(port))),
            ];
            await using var endpoint = MetricsEndpoint.Listen(port.ToString(CultureInfo.InvariantCulture));
            foreach (var pendingRequest in earlyRequests)
                Assert.StartsWith("HTTP/1.1 200 OK\r\n", await pendingRequest, StringComparison.Ordinal);
        }
    }

    [Theory]
    [InlineData("POST /metrics HTTP/1.1\r\n\r\n", "HTTP/1.1 405 ")]
    [InlineData("GET /metrics?name=x HTTP/1.1\r\nHost: other\r\n\r\n", "HTTP/1.1 200 ")]
    [InlineData("HEAD /metrics HTTP/1.1\r\n\r\n", "HTTP/1.1 200 ")]
    [InlineData("GET /metricsx HTTP/1.1\r\n\r\n", "HTTP/1.1 404 ")]
    [InlineData("nonsense\r\n\r\n", "HTTP/1.1 400 ")]
    [InlineData("GET /metrics HTTP/1.1\r\n", "")]
    public async Task Each_request_gets_the_right_status_and_its_connection_is_closed(
        string request,
        string expectedPrefix
    )
    {
        var port = Ports.Reserve();
        await using var endpoint = MetricsEndpoint.Listen($"*:{port}");
        var output = await QueryAsync(port, request);
        Assert.StartsWith(expectedPrefix, output, StringComparison.Ordinal);
        Assert.Equal(expectedPrefix.Length == 0, output.Length == 0);
    }

    [Theory]
    [InlineData("0")]
    [InlineData("70000")]
    [InlineData("port")]
    [InlineData(":80")]
    [InlineData("a/b:80")]
    public void Invalid_listen_addresses_are_rejected(string address) =>
        Assert.Throws<BadInputException>(() => MetricsEndpoint.Listen(address));

    [Fact]
    public void A_port_that_is_taken_is_rejected()
    {
        using TcpListener blockingListener = new(IPAddress.Loopback, 0);
        blockingListener.Start();

        var address = ((IPEndPoint)blockingListener.LocalEndpoint).Port.ToString(CultureInfo.InvariantCulture);
        Assert.Contains(
            "cannot listen on",
            Assert.Throws<BadInputException>(() => MetricsEndpoint.Listen(address)).Message,
            StringComparison.Ordinal
        );
    }

    private static async Task<string> QueryUntilListeningAsync(int port)
    {
        while (true)
        {
            try
            {
                return await QueryAsync(port, "GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n");
            }
            catch (SocketException e) when (e.SocketErrorCode == SocketError.ConnectionRefused)
            {
                // Not listening yet: try again.
            }
        }
    }

    /// <summary>Sends the request, and reads the response to its end.</summary>
    private static async Task<string> QueryAsync(int port, string request)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        await socket.ConnectAsync(IPAddress.Loopback, port, TestContext.Current.CancellationToken);
        using StreamReader reader = new(new NetworkStream(socket), Encoding.UTF8);
        await socket.SendAsync(Encoding.ASCII.GetBytes(request), TestContext.Current.CancellationToken);
        socket.Shutdown(SocketShutdown.Send);
        return await reader.ReadToEndAsync(TestContext.Current.CancellationToken);
    }
}
