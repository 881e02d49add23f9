using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>A connection that a <see cref="MemoryReactor"/> calls when there is something to do.</summary>
internal interface IMemoryEnd
{
    /// <summary>The connection's reactor, or null between two reactors. Any thread.</summary>
    MemoryReactor? Home { get; }

    /// <summary>Does part of the possible work, and asks for another turn if some is left.</summary>
    void Work(MemoryChance chance);
}
