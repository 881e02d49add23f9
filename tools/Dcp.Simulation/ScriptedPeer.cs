namespace Dcp.Simulation;

/// <summary>
/// A simulated peer that computes its responses from the bytes it receives. It has no thread or reactor, and responds
/// on the connection's reactor. This lets a benchmark measure the data path without a load generator competing for
/// cores.
/// </summary>
public abstract class ScriptedPeer
{
    /// <summary>The data sent as soon as the connection opens.</summary>
    public virtual ReadOnlyMemory<byte> InitialBytes => default;

    /// <summary>
    /// Returns the response to these bytes, which may be empty. Runs on the connection's reactor. The returned memory
    /// is consumed before the next call.
    /// </summary>
    public abstract ReadOnlyMemory<byte> Respond(ReadOnlySpan<byte> bytes);
}
