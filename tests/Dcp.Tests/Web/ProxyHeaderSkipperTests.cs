using System.Net;
using System.Net.Sockets;
using System.Text;

namespace Dcp.Tests.Web;

/// <summary>Health checks of a load balancer that sends PROXY headers to every port.</summary>
public sealed class ProxyHeaderSkipperTests
{
    private const string LocalV2Header = "\r\n\r\n\0\r\nQUIT\n\u0020\0\0\0";
    private const string V1Header = "PROXY TCP4 203.0.113.7 198.51.100.1 4711 8404\r\n";

    [Theory]
    [InlineData("127.0.0.1", LocalV2Header, "GET", 200)]
    [InlineData("127.0.0.1", V1Header, "GET", 200)]
    [InlineData("127.0.0.1", "", "GET", 200)]
    [InlineData("127.0.0.1", "", "POST", 200)]
    [InlineData("127.0.0.1", "PROXY TCP4 nonsense\r\n", "GET", 505)]
    [InlineData("127.0.0.1", V1Header + V1Header, "GET", 400)]
    [InlineData("192.0.2.1", LocalV2Header, "GET", 400)]
    public async Task Only_a_listed_balancer_may_send_one_header(
        string trustedAddress,
        string header,
        string method,
        int status
    )
    {
        await using var web = await WebHarness.StartAsync(extraConfig: $"accept_proxy_from = {trustedAddress}");
        var cancellation = TestContext.Current.CancellationToken;
        var bytes = Encoding.Latin1.GetBytes(
            $"{header}{method} /ready HTTP/1.1\r\nHost: localhost\r\nContent-Length: 0\r\n\r\n"
        );
        // A refusal may close the connection before the last piece.
        foreach (var chunkSize in status != 200 ? (int[])[bytes.Length] : [bytes.Length, 1])
        {
            using TcpClient client = new() { NoDelay = true };
            await client.ConnectAsync(IPAddress.Loopback, web.Client.BaseAddress!.Port, cancellation);
            foreach (var chunk in bytes.Chunk(chunkSize))
                await client.GetStream().WriteAsync(chunk, cancellation);

            using StreamReader response = new(client.GetStream());
            Assert.StartsWith(
                $"HTTP/1.1 {status} ",
                await response.ReadLineAsync(cancellation),
                StringComparison.Ordinal
            );
        }
    }
}
