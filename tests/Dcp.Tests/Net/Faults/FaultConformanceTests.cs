using System.Net;
using Dcp.Net;
using Dcp.Simulation;
using Dcp.Tests.Net.Conformance;
using Dcp.Tests.Net.Memory;

namespace Dcp.Tests.Net.Faults;

/// <summary>A transport whose faults only fragment the input must still pass all conformance tests.</summary>
public sealed class FaultConformanceTests : TransportTests
{
    private static readonly FaultPlan SmallReads = new() { ReadSize = 777 };

    private MemoryTransport? _memory;

    /// <summary>The connection below may be full up to its own limit, and accept one more block.</summary>
    protected override int MaxUnsentBytes => (2 * Connection.HighWaterMark) + (64 * 1024);

    protected override Transport CreateTransport() =>
        new FaultTransport(_memory = MemoryConformanceTests.Start(Clock), _ => SmallReads);

    protected override EndPoint NewEndPoint() => new IPEndPoint(IPAddress.Loopback, 0);

    protected override IDisposable NewBlackHole(out EndPoint endPoint)
    {
        endPoint = new IPEndPoint(IPAddress.Parse("192.0.2.1"), 1);
        _memory!.Blackhole(endPoint);
        return new MemoryStream();
    }
}
