namespace Dcp.Server.Telemetry;

/// <summary>The kinds of a pool's latencies.</summary>
internal enum LatencyKind
{
    /// <summary>A client's login, from its connection to ReadyForQuery.</summary>
    Login,

    /// <summary>A client's wait for a server. A server that is free at once counts as no wait.</summary>
    Wait,

    /// <summary>The time from sending a query to the server to the end of its response.</summary>
    Server,

    /// <summary>
    /// A transaction as the client sees it: the wait, the queries, and the client's own pauses in between.
    /// </summary>
    Total,

    /// <summary>Opening a server: connection, encryption and login.</summary>
    ServerLogin,
}

internal static class LatencyKindLabels
{
    internal static string ToLabel(this LatencyKind kind) =>
        kind switch
        {
            LatencyKind.Login => "login",
            LatencyKind.Wait => "wait",
            LatencyKind.Server => "server",
            LatencyKind.Total => "total",
            LatencyKind.ServerLogin => "server_login",
            _ => throw new ArgumentOutOfRangeException(nameof(kind)),
        };
}
