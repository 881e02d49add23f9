namespace Dcp.Simulation;

/// <summary>The settings of a <see cref="MemoryTransport"/>.</summary>
public sealed record MemorySettings
{
    public static readonly MemorySettings Default = new();

    public int ReactorCount { get; init; } = 1;

    /// <summary>
    /// With a seed, reactors and deliveries run in random order, and data is fragmented. The same seed
    /// gives the same run. Without one, everything runs in order and unfragmented.
    /// </summary>
    public int? Seed { get; init; }

    /// <summary>
    /// Without <see cref="Seed"/>: everything runs in order, but received data is split at random places. Null for no
    /// splitting.
    /// </summary>
    public int? SplitSeed { get; init; }

    /// <summary>False: <see cref="SplitSeed"/> does not apply to the input of accepted connections.</summary>
    public bool SplitsRequests { get; init; } = true;

    /// <summary>Capacity of one direction of a connection in bytes, like the kernel's buffers.</summary>
    public int PipeCapacity { get; init; } = 16 * 1024;

    /// <summary>
    /// A real clock for <see cref="MemoryTransport.StartThreads"/>; null for a simulated clock driven by
    /// <see cref="MemoryTransport.Advance"/>.
    /// </summary>
    public TimeProvider? Clock { get; init; }
}
