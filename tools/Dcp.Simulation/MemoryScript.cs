using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// The other end of a connection, as a function of the received bytes. It has no thread and no reactor of its own, but
/// answers on the connection's reactor, as the kernel does for a remote peer. So a data path can be measured without a
/// load that uses CPU cores.
/// </summary>
public abstract class MemoryScript
{
    /// <summary>The first data, sent without a request.</summary>
    public virtual ReadOnlyMemory<byte> Opening => default;

    /// <summary>
    /// The answer to received bytes, empty for none. On the connection's reactor; the memory is read before the next
    /// call.
    /// </summary>
    public abstract ReadOnlyMemory<byte> Answer(ReadOnlySpan<byte> bytes);
}
