using System.Net;
using System.Net.Sockets;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Provisioning;

/// <summary>Asks the network of an interface for the owner of an address.</summary>
internal static class Neighbours
{
    private const int Attempts = 3;
    private const int DiscardPort = 9;
    private static readonly TimeSpan s_timeout = TimeSpan.FromMilliseconds(150);

    /// <summary>
    /// The hardware addresses that have answered, as twelve hexadecimal digits; empty if there was no answer.
    /// </summary>
    internal static Task<IReadOnlyList<string>> FindOwnersAsync(string device, IPAddress address) =>
        address.AddressFamily == AddressFamily.InterNetwork
            ? FindByArpAsync(device, address)
            : FindByDiscoveryAsync(device, address);

    private static async Task<IReadOnlyList<string>> FindByArpAsync(string device, IPAddress address)
    {
        using Arp arp = new(device);
        List<string> owners = [];
        for (var i = 0; i < Attempts && owners.Count == 0; i++)
        {
            arp.SendRequest(address);
            await Task.Delay(s_timeout).ConfigureAwait(false);
            owners.AddRange(arp.ReadReplies(address).Distinct());
        }

        return owners;
    }

    /// <summary>Uses the kernel's own discovery, which asks before it sends any data, and keeps the answer.</summary>
    private static async Task<IReadOnlyList<string>> FindByDiscoveryAsync(string device, IPAddress address)
    {
        await ExternalTool
            .RunAsync(
                ["ip", "-6", "neigh", "flush", "to", address.ToString(), "dev", device],
                ExternalTool.DefaultTimeout
            )
            .ConfigureAwait(false);
        using Socket socket = new(AddressFamily.InterNetworkV6, SocketType.Dgram, ProtocolType.Udp);
        for (var i = 0; i < Attempts; i++)
        {
            try
            {
                await socket
                    .SendToAsync(ReadOnlyMemory<byte>.Empty, new IPEndPoint(address, DiscardPort))
                    .ConfigureAwait(false);
            }
            catch (SocketException)
            {
                return [];
            }

            await Task.Delay(s_timeout).ConfigureAwait(false);
            var words = (
                await ExternalTool
                    .GetOutputAsync(["ip", "-6", "neigh", "show", "to", address.ToString(), "dev", device])
                    .ConfigureAwait(false)
            ).Split([' ', '\n'], StringSplitOptions.RemoveEmptyEntries);
            if (Array.IndexOf(words, "lladdr") is >= 0 and var at && at + 1 < words.Length)
                return [words[at + 1].Replace(":", "", StringComparison.Ordinal)];
        }

        return [];
    }
}
