using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Web;

/// <summary>
/// Requests that no browser sends: answered or closed, one line in the log at most, and nothing else disturbed.
/// </summary>
public sealed class HostileRequestTests(PostgresFixture postgres)
{
    private const string Token = "0123456789abcdef";

    private readonly int _port = Ports.Reserve();

    [Fact]
    public async Task Invalid_requests_are_rejected_and_cannot_forge_log_lines()
    {
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections =
            $"[web]\nlisten = 127.0.0.1:{_port}\ntoken act = operator {Token}\nuser anna = operator {Users.Password}\n";
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync("(web)");
        await using var client = await pooler.ConnectAsync();
        var hostileCredentials = Convert.ToBase64String("evil\nFORGED line\u001b[31m<script>:x"u8.ToArray());
        const string hostileActionJson = """{"action":"drain","name":"in/a\nFORGED line\u001b[31m<script>"}""";
        (string Request, int[] Statuses)[] requests =
        [
            ($"GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Long: {new string('x', 40_000)}\r\n\r\n", [431, 0]),
            (
                $"GET / HTTP/1.1\r\nHost: 127.0.0.1\r\n{string.Concat(Enumerable.Range(0, 500).Select(i => $"X-{i}: y\r\n"))}\r\n",
                [431, 0]
            ),
            ($"GET /{new string('a', 40_000)} HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", [414, 0]),
            ("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nX-Nul: a\0b\r\n\r\n", [400, 0]),
            ("GET / HTTP/1.1\r\nHost: 127.0.0.1\r\nBad Name: x\r\n\r\n", [400, 0]),
            ("GET / HTTP/1.1\r\n\r\n", [400, 0]),
            ("GET / HTTP/1.1\r\nHost: a\r\nHost: b\r\n\r\n", [400, 0]),
            (
                "POST /api/action HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 5\r\nTransfer-Encoding: chunked\r\n\r\n0\r\n\r\nGET /metrics HTTP/1.1\r\n\r\n",
                [400, 401, 403, 0]
            ),
            ("GET /../../etc/passwd HTTP/1.1\r\nHost: 127.0.0.1\r\n\r\n", [400, 401, 404, 0]),
            ("GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nCookie: dcp=" + new string('<', 3000) + "\r\n\r\n", [401]),
            ($"GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Basic {hostileCredentials}\r\n\r\n", [401]),
            ("GET /metrics HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Basic !!!\r\n\r\n", [401]),
            (
                $"POST /api/action HTTP/1.1\r\nHost: 127.0.0.1\r\nAuthorization: Bearer {Token}\r\nX-Dcp-Csrf: 1\r\nContent-Type: application/json\r\nContent-Length: {hostileActionJson.Length}\r\n\r\n{hostileActionJson}",
                [409]
            ),
            (
                $"POST /api/login HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Type: application/json\r\nContent-Length: 10000000\r\n\r\n{new string('x', 20_000)}",
                [400, 413, 0]
            ),
            ("\u0016\u0003\u0001\u0002\0\u0001\0\u0001\u00fc\u0003\u0003", [400, 0]),
            ("\0\0\0\u0008\u0004\u00d2\u0016\u002f", [400, 0]),
        ];
        foreach (var (request, allowedStatuses) in requests)
        {
            var (status, response) = await SendAsync(request);
            Assert.True(allowedStatuses.Contains(status), $"{status} for {request[..Math.Min(120, request.Length)]}");
            Assert.DoesNotContain("<script>", response, StringComparison.Ordinal);
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        }

        Assert.Equal(
            200,
            (await SendAsync("GET /ready HTTP/1.1\r\nHost: 127.0.0.1\r\nConnection: close\r\n\r\n")).Status
        );
        var log = await pooler.StopAndReadLogAsync();
        Assert.All(log.Split('\n', StringSplitOptions.RemoveEmptyEntries), line => Assert.Matches("^20[0-9-]+ ", line));
        Assert.DoesNotContain('\u001b', log);
    }

    /// <returns>The status, or 0 when the connection ends without one.</returns>
    private async Task<(int Status, string Response)> SendAsync(string request)
    {
        using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromSeconds(60));
        await socket.ConnectAsync(IPAddress.Loopback, _port, timeout.Token);
        StringBuilder response = new();
        try
        {
            var bytes = Encoding.Latin1.GetBytes(request);
            for (var sent = 0; sent < bytes.Length; )
                sent += await socket.SendAsync(bytes.AsMemory(sent), timeout.Token);

            // A complete request waits for its response; an incomplete one is followed by the end of the input.
            if (!request.Contains("HTTP/1.1", StringComparison.Ordinal))
                socket.Shutdown(SocketShutdown.Send);
            var buffer = new byte[64 * 1024];
            while (
                !response.ToString().Contains("\r\n\r\n", StringComparison.Ordinal)
                && await socket.ReceiveAsync(buffer, timeout.Token) is > 0 and int length
            )
                response.Append(Encoding.Latin1.GetString(buffer, 0, length));
        }
        catch (SocketException)
        {
            // The server closed the connection while data was in flight.
        }

        var text = response.ToString();
        return (
            text.StartsWith("HTTP/1.1 ", StringComparison.Ordinal)
                ? int.Parse(text.AsSpan(9, 3), System.Globalization.CultureInfo.InvariantCulture)
                : 0,
            text
        );
    }
}
