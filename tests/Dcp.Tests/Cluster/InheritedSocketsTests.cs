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
        UnixDomainSocketEndPoint unixEndPoint = new("/run/a=b/.s.PGSQL.6432");

        var descriptors = InheritedSockets.Parse(InheritedSockets.Serialize([(ipv4, 7), (ipv6, 8), (unixEndPoint, 9)]));

        Assert.Equal(7, descriptors["0.0.0.0:6432"]);
        Assert.Equal(8, descriptors["[::]:6432"]);
        Assert.Equal(9, descriptors["/run/a=b/.s.PGSQL.6432"]);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("nonsense\n=3\nx=1\n")]
    public void Invalid_text_is_ignored(string? text) => Assert.Empty(InheritedSockets.Parse(text));
}
