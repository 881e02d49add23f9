namespace Dcp.Server.Telemetry;

/// <summary>The urgency of a <see cref="Problem"/>, in the words of Prometheus' alerts.</summary>
internal enum Severity
{
    /// <summary>An operator has chosen this state, such as a pause. It must raise no alert.</summary>
    Info,

    /// <summary>Clients are served, but slowly or without a reserve. Or one client may have made a mistake.</summary>
    Warning,

    /// <summary>Clients fail or are stuck, or would be if they came.</summary>
    Critical,
}

internal static class SeverityLabels
{
    internal static string ToLabel(this Severity severity) =>
        severity switch
        {
            Severity.Info => "info",
            Severity.Warning => "warning",
            _ => "critical",
        };
}
