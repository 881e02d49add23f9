using System.Net;
using Dcp.Net;

namespace Dcp.Server.Targets;

/// <summary>
/// Asks the operating system for the addresses of a name. An unresponsive name server blocks such a call for up to a
/// minute, so it has a thread of its own.
/// </summary>
internal static class NameLookup
{
    private static readonly BlockingCallRunner s_threads = new("dcp-dns", 64);

    /// <exception cref="System.Net.Sockets.SocketException">The name cannot be resolved.</exception>
    internal static Task<IPAddress[]> GetAddressesAsync(string name) =>
        s_threads.RunAsync(() => Dns.GetHostAddresses(name));
}
