using System.Net;
using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>
/// Asks the operating system for the addresses of a name. An unresponsive name server blocks such a call for up to a
/// minute, so each lookup runs on a dedicated thread.
/// </summary>
internal static class NameLookup
{
    private static readonly BlockingCallRunner s_runner = new("dcp-dns", 64);

    /// <exception cref="System.Net.Sockets.SocketException">The name cannot be resolved.</exception>
    internal static Task<IPAddress[]> GetAddressesAsync(string name) =>
        s_runner.RunAsync(() => Dns.GetHostAddresses(name));
}
