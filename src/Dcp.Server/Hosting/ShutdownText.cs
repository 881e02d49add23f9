using Dcp.Server.Admin;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Describes what a shutdown is waiting for, for the log.</summary>
internal static class ShutdownText
{
    /// <param name="serverCount">The number of servers in use.</param>
    internal static string Format(ShutdownMode mode, int clientCount, int serverCount) =>
        mode switch
        {
            ShutdownMode.WaitForClients when clientCount > 0 =>
                $"waiting for {Plural.Format(clientCount, "client")} to disconnect",
            ShutdownMode.WaitForServers when serverCount > 0 =>
                $"waiting for {Plural.Format(serverCount, "server")} in use",
            _ when clientCount > 0 => $"disconnecting {Plural.Format(clientCount, "client")}",
            _ => "no clients are connected",
        };
}
