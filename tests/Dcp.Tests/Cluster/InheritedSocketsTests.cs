using System.Net;
using System.Net.Sockets;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Cluster;

public sealed class InheritedSocketsTests
{
    [Fact]
    public void Written_sockets_can_be_read_back()
    {
        IPEndPoint ipv4 = new(IPAddress.Any, 6432);
        IPEndPoint ipv6 = new(IPAddress.IPv6Any, 6432);
        UnixDomainSocketEndPoint path = new("/run/a=b/.s.PGSQL.6432");

        var read = InheritedSockets.Parse(InheritedSockets.Serialize([(ipv4, 7), (ipv6, 8), (path, 9)]));

        Assert.Equal(7, read["0.0.0.0:6432"]);
        Assert.Equal(8, read["[::]:6432"]);
        Assert.Equal(9, read["/run/a=b/.s.PGSQL.6432"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("nonsense\n=3\nx=1\n")]
    public void Invalid_text_is_ignored(string? text) => Assert.Empty(InheritedSockets.Parse(text));
}
