using System.Net;
using System.Net.Sockets;

namespace Dcp.Client;

/// <summary>Describes a connect error in readable text.</summary>
public static class ConnectError
{
    public static string Describe(SocketError error, EndPoint? target) =>
        error switch
        {
            SocketError.TimedOut => "timed out",
            // The system's text for this error is about addresses of a network.
            SocketError.AddressNotAvailable when target is UnixDomainSocketEndPoint => "no such socket",
            _ => new SocketException((int)error).Message,
        };
}
