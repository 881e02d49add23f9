using Dcp.Server.Admin;
using Dcp.Server.Metrics;

namespace Dcp.Server.Hosting;

/// <summary>The part of the log's line about a shutdown that says how many dcp waits for.</summary>
internal static class ShutdownText
{
    /// <param name="servers">Those in use.</param>
    internal static string Of(ShutdownMode mode, int clients, int servers) =>
        mode switch
        {
            ShutdownMode.WaitForClients when clients > 0 => $"waiting for {Plural.Of(clients, "client")} to disconnect",
            ShutdownMode.WaitForServers when servers > 0 => $"waiting for {Plural.Of(servers, "server")} in use",
            _ when clients > 0 => $"disconnecting {Plural.Of(clients, "client")}",
            _ => "no clients are connected",
        };
}
