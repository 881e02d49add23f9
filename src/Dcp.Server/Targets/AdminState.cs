namespace Dcp.Server.Targets;

/// <summary>The state that an operator or an agent has set for a target.</summary>
internal enum AdminState
{
    Ready,

    /// <summary>No new connections. Existing ones continue.</summary>
    Drain,

    /// <summary>Out of service, and not checked.</summary>
    Maint,
}

internal static class AdminStateLabels
{
    internal static string ToLabel(this AdminState state) =>
        state switch
        {
            AdminState.Ready => "ready",
            AdminState.Drain => "drain",
            AdminState.Maint => "maint",
            _ => throw new ArgumentOutOfRangeException(nameof(state)),
        };
}
