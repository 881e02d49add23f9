using System.Net;
using System.Net.Sockets;
using Dcp.Client;

namespace Dcp.Tests.Targets;

public sealed class ConnectErrorTests
{
    [Fact]
    public void A_missing_socket_is_called_that()
    {
        UnixDomainSocketEndPoint socket = new("/run/postgresql/.s.PGSQL.5432");
        Assert.Equal("no such socket", ConnectError.TextOf(SocketError.AddressNotAvailable, socket));
        Assert.Equal("Connection refused", ConnectError.TextOf(SocketError.ConnectionRefused, socket));
        Assert.Equal(
            "Cannot assign requested address",
            ConnectError.TextOf(SocketError.AddressNotAvailable, new IPEndPoint(IPAddress.Loopback, 5432))
        );
    }
}
