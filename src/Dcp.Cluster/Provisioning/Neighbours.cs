using System.Net;
using System.Net.Sockets;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>Asks the network of an interface for the owner of an address.</summary>
internal static class Neighbours
{
    private const int MaxAttempts = 3;
    private const int DiscardPort = 9;
    private static readonly TimeSpan s_replyTimeout = TimeSpan.FromMilliseconds(150);

    /// <summary>
    /// The hardware addresses that have answered, as twelve hexadecimal digits; empty if there was no answer.
    /// </summary>
    internal static Task<IReadOnlyList<string>> FindOwnerMacsAsync(string interfaceName, IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? FindByArpAsync(interfaceName, address)
            : FindByDiscoveryAsync(interfaceName, address);

    private static async Task<IReadOnlyList<string>> FindByArpAsync(string interfaceName, IPAddress address)
    {
        using Arp arp = new(interfaceName);
        List<string> owners = [];
        for (var i = 0; i < MaxAttempts && owners.Count == 0; i++)
        {
            arp.SendRequest(address);
            await Task.Delay(s_replyTimeout);
            owners.AddRange(arp.ReadReplies(address).Distinct());
        }

        return owners;
    }

    /// <summary>
    /// Sends a datagram to trigger the kernel's IPv6 neighbour discovery, then reads the result from the neighbour
    /// table.
    /// </summary>
    private static async Task<IReadOnlyList<string>> FindByDiscoveryAsync(string interfaceName, IPAddress address)
    {
        await ExternalTool.RunAsync(
            ["ip", "-6", "neigh", "flush", "to", address.ToString(), "dev", interfaceName],
            ExternalTool.DefaultTimeout
        );
        using Socket socket = new(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp);
        for (var i = 0; i < MaxAttempts; i++)
        {
            try
            {
                await socket.SendToAsync(ReadOnlyMemory<byte>.Empty, new IPEndPoint(address, DiscardPort));
            }
            catch (SocketException)
            {
                return [];
            }

            await Task.Delay(s_replyTimeout);
            var words = (
                await ExternalTool.GetOutputAsync([
                    "ip",
                    "-6",
                    "neigh",
                    "show",
                    "to",
                    address.ToString(),
                    "dev",
                    interfaceName,
                ])
            ).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
            if (Array.IndexOf(words, "lladdr") is >= 0 and var index && index + 1 < words.Length)
                return [words[index + 1].Replace(":", "", StringComparison.Ordinal)];
        }

        return [];
    }
}
