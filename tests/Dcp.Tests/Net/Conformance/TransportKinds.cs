using Dcp.Net;
using Dcp.Net.Uring;

namespace Dcp.Tests.Net.Conformance;

/// <summary>The kinds of transport that this machine has.</summary>
internal static class TransportKinds
{
    internal static TheoryData<TransportKind> Usable =>
        UringProbe.GetUnavailableReason() is null
            ? [TransportKind.IoUring, TransportKind.Sockets]
            : [TransportKind.Sockets];

    /// <summary>A transport on io_uring; the calling test is skipped, with the reason, where there is none.</summary>
    internal static Transport UringOrSkip(int reactors, TimeProvider clock)
    {
        if (UringProbe.GetUnavailableReason() is { } unavailableReason)
            Assert.Skip(unavailableReason);
        return TransportFactory.Create(
            new TransportSettings
            {
                Kind = TransportKind.IoUring,
                ReactorCount = reactors,
                Clock = clock,
            }
        );
    }
}
