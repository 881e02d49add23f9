using System.Net;
using Dcp.Net;
using Dcp.Net.Epoll;

namespace Dcp.Tests.Net.Conformance;

public sealed class SocketsUnixTests : TransportTests
{
    protected override bool AbortIsReset => false;

    protected override int MaxInput => EpollReactor.ReceiveBufferSize;

    protected override Transport CreateTransport() =>
        TransportFactory.Create(
            new TransportSettings
            {
                Kind = TransportKind.Sockets,
                ReactorCount = 2,
                Clock = Clock,
            }
        );

    protected override EndPoint NewEndPoint() => UnixSockets.NewFile();
}
