using System.Net;
using Dcp.Net;
using Dcp.Net.Epoll;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Net.Conformance;

public sealed class SocketsTcpTests : TransportTests
{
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

    protected override EndPoint NewEndPoint() => new IPEndPoint(IPAddress.Loopback, Ports.Reserve());
}
