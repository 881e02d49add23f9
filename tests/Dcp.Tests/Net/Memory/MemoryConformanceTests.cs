using System.Net;
using Dcp.Net;
using Dcp.Simulation;
using Dcp.Tests.Net.Conformance;

namespace Dcp.Tests.Net.Memory;

/// <summary>Runs the transport conformance tests against the in-memory transport, on threads.</summary>
public sealed class MemoryConformanceTests : TransportTests
{
    private MemoryTransport? _memory;

    protected override Transport CreateTransport() => _memory = Start(Clock);

    protected override EndPoint NewEndPoint() => new IPEndPoint(IPAddress.Loopback, 0);

    protected override IDisposable NewBlackHole(out EndPoint endPoint)
    {
        endPoint = new IPEndPoint(IPAddress.Parse("192.0.2.1"), 1);
        _memory!.Blackhole(endPoint);
        return new MemoryStream();
    }

    /// <summary>A running transport of two reactors.</summary>
    internal static MemoryTransport Start(TimeProvider? clock = null)
    {
        MemoryTransport transport = new(new MemorySettings { ReactorCount = 2, Clock = clock ?? TimeProvider.System });
        transport.StartThreads();
        return transport;
    }
}
