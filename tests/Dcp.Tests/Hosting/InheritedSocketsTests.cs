using System.Net;
using Dcp.Net;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

public sealed class InheritedSocketsTests
{
    [Fact]
    public void An_inherited_socket_is_used_only_once()
    {
        IPEndPoint address = new(IPAddress.Loopback, 1);
        ListenSettings settings = new();
        InheritedSockets.TakeOver(InheritedSockets.GetKey(address), 77);

        var first = InheritedSockets.Apply(address, settings);
        var second = InheritedSockets.Apply(address, settings);

        Assert.Equal((77, true), (first.Descriptor, first.OwnsSocketFile));
        Assert.Equal((null, false), (second.Descriptor, second.OwnsSocketFile));
    }

    [Fact]
    public void Written_sockets_can_be_read()
    {
        var serialized = InheritedSockets.Serialize([
            (new IPEndPoint(IPAddress.Any, 6432), 7),
            (new IPEndPoint(IPAddress.IPv6Loopback, 6433), 8),
        ]);

        Assert.Equal("7=0.0.0.0:6432\n8=[::1]:6433", serialized);
        Assert.Equal(8, InheritedSockets.Parse(serialized)["[::1]:6433"]);
    }
}
