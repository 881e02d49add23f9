using Dcp.Server.Admin;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Describes what a shutdown is waiting for, for the log.</summary>
internal static class ShutdownText
{
    /// <param name="servers">The number of servers in use.</param>
    internal static string Format(ShutdownMode mode, int clients, int servers) =>
        mode switch
        {
            ShutdownMode.WaitForClients when clients > 0 =>
                $"waiting for {Plural.Format(clients, "client")} to disconnect",
            ShutdownMode.WaitForServers when servers > 0 => $"waiting for {Plural.Format(servers, "server")} in use",
            _ when clients > 0 => $"disconnecting {Plural.Format(clients, "client")}",
            _ => "no clients are connected",
        };
}
