using System.Net;
using System.Net.NetworkInformation;

namespace Dcp.Cluster.Provisioning;

/// <summary>Checks from one host whether the others can be reached.</summary>
internal static class HostCheck
{
    // A packet may be lost, and a busy host answers late.
    private const int MaxAttempts = 3;
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(1);

    /// <summary>
    /// The addresses that do not answer, with their hosts. Empty if this host is not one of the nodes, because an
    /// outside host need not reach them.
    /// </summary>
    internal static async Task<IReadOnlyList<string>> FindUnreachableAsync(ClusterBundle bundle)
    {
        if (ClusterMember.FindLocalNode(bundle, ClusterMember.GetLocalAddresses()) is null)
            return [];
        var pings =
            from member in bundle.Members
            from address in member.Addresses
            select (Text: $"{member.Name} ({address})", Answers: PingAsync(IPAddress.Parse(address)));
        List<string> unreachable = [];
        foreach (var (text, pingTask) in pings.ToList())
        {
            if (!await pingTask)
                unreachable.Add(text);
        }

        return unreachable;
    }

    private static async Task<bool> PingAsync(IPAddress address)
    {
        using Ping ping = new();
        try
        {
            for (var i = 0; i < MaxAttempts; i++)
            {
                if ((await ping.SendPingAsync(address, s_timeout)).Status == IPStatus.Success)
                    return true;
            }
        }
        catch (PingException)
        {
            // The address cannot be reached.
        }
        catch (PlatformNotSupportedException)
        {
            // Without the ping program, only root can ping. Assume that the host is reachable.
            return true;
        }

        return false;
    }
}
