namespace Dcp.Server.PoolSizing;

/// <summary>The phases of a controller.</summary>
internal enum SizePhase
{
    /// <summary>No client waits, so the size is not a limit, and nothing can be learned about it.</summary>
    Unused,

    /// <summary>The size doubles as long as the throughput increases.</summary>
    Growing,

    /// <summary>The controller compares a larger size with a smaller one.</summary>
    Probing,

    /// <summary>The size stays for a while, because the last comparisons have hardly changed it.</summary>
    Resting,

    /// <summary>The database was overloaded, so the size was just reduced.</summary>
    BackingOff,
}

internal static class SizePhaseLabels
{
    internal static string ToLabel(this SizePhase phase) =>
        phase switch
        {
            SizePhase.Unused => "unused",
            SizePhase.Growing => "growing",
            SizePhase.Probing => "probing",
            SizePhase.Resting => "resting",
            SizePhase.BackingOff => "backingoff",
            _ => throw new ArgumentOutOfRangeException(nameof(phase)),
        };
}
