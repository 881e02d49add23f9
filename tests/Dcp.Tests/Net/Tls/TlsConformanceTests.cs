using System.Net;
using Dcp.Net;
using Dcp.SystemTests.Support;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Tls;

/// <summary>Runs the transport conformance tests with TLS on every connection.</summary>
public abstract class TlsConformanceTests : TransportTests
{
    /// <summary>The inner connection may be full up to its own limit, and accept one more block.</summary>
    protected override int MaxUnsentBytes => (2 * Connection.HighWaterMark) + (64 * 1024);

    /// <summary>Handshakes cost milliseconds.</summary>
    protected override int ConcurrentConnections => Effort.Scale(100);

    protected sealed override Transport CreateTransport() => new TlsTestTransport(CreateInner());

    protected override EndPoint NewEndPoint() => new IPEndPoint(IPAddress.Loopback, 0);

    protected abstract Transport CreateInner();
}
