using System.Net;
using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Tests.Targets;

public sealed class ConnectErrorTests
{
    [Fact]
    public void A_missing_socket_is_reported_as_such()
    {
        UnixDomainSocketEndPoint socket = new("/run/postgresql/.s.PGSQL.5432");
        Assert.Equal("no such socket", ConnectError.Describe(SocketError.AddressNotAvailable, socket));
        Assert.Equal("Connection refused", ConnectError.Describe(SocketError.ConnectionRefused, socket));
        Assert.Equal(
            "Cannot assign requested address",
            ConnectError.Describe(SocketError.AddressNotAvailable, new IPEndPoint(IPAddress.Loopback, 5432))
        );
    }
}
