using System.Net;
using Dcp.Net;
using Dcp.SystemTests.Support;

namespace Dcp.Tests.Net.Tls;

public sealed class TlsOverSocketsTests : TlsConformanceTests
{
    protected override Transport CreateInner() =>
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
