using System.Text;
using Dcp.Server.Frontends;

namespace Dcp.Tests.Frontends;

public sealed class CheckHeaderTests
{
    [Theory]
    [InlineData("send-proxy check=pgsql", "PROXY UNKNOWN\r\n")]
    [InlineData("send-proxy-v2 check=pgsql", "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0")]
    [InlineData("send-proxy check=pgsql://:6432", "")]
    [InlineData("check=pgsql://:6432 check-send-proxy", "PROXY UNKNOWN\r\n")]
    [InlineData("send-proxy-v2 check=pgsql://:6432 check-send-proxy", "\r\n\r\n\0\r\nQUIT\n\x20\0\0\0")]
    [InlineData("check=pgsql", "")]
    public async Task A_check_begins_with_the_target_s_PROXY_header_without_a_client_address(
        string serverOptions,
        string header
    )
    {
        await using var world = TcpProxyWorld.Start($"server a = 10.0.1.1:6432 {serverOptions}\n", servers: "");
        var received = "";
        world.StartServer("a", server => received += Encoding.Latin1.GetString(server.ReadBuffered(server.Available)));
        world.AdvanceSeconds(1);

        Assert.StartsWith($"{header}\0", received, StringComparison.Ordinal);
        if (header.Length > 0)
        {
            Assert.True(ProxyHeader.TryRead(Encoding.Latin1.GetBytes(received), out var length, out var addresses));
            Assert.Equal((header.Length, null), (length, addresses.Source));
        }

        world.AssertClean();
    }
}
