namespace Dcp.Simulation;

/// <summary>A connection that a <see cref="MemoryReactor"/> calls when it has pending work.</summary>
internal interface IMemoryConnection
{
    /// <summary>The connection's reactor, or null while it migrates. Any thread.</summary>
    MemoryReactor? HomeReactor { get; }

    /// <summary>Does some of the pending work, and requests another turn if any remains.</summary>
    void Process(SchedulingRandom random);
}
