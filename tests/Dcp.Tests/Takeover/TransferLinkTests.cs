using System.Net.Sockets;
using Dcp.Net;
using Dcp.Server.Takeover;

namespace Dcp.Tests.Takeover;

public sealed class TransferLinkTests
{
    /// <summary>The receiver reports any other exception as an internal error.</summary>
    [Fact]
    public void A_missing_socket_is_invalid_data()
    {
        Socket socket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified);
        using TransferLink link = new(DescriptorChannel.FromSocket(socket));

        Assert.Throws<InvalidDataException>(() => link.TakeDescriptor());
    }
}
