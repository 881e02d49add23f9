using System.Net;
using System.Net.NetworkInformation;

namespace Dcp.Server.Config.Hba;

/// <summary>
/// The addresses of this host and its networks, for <c>samehost</c> and <c>samenet</c>. Addresses change, especially in
/// a cluster, so they are read again after one second. Any thread.
/// </summary>
internal sealed class LocalNetworks(TimeProvider clock)
{
    private static readonly TimeSpan s_cacheDuration = TimeSpan.FromSeconds(1);

    private CachedAddresses? _cache;

    internal static LocalNetworks Shared { get; } = new(TimeProvider.System);

    /// <param name="wholeNetworks">Any address in one of this host's networks counts.</param>
    internal bool Contains(IPAddress address, bool wholeNetworks)
    {
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        foreach (var (local, bits) in Read())
        {
            if (wholeNetworks ? HbaAddress.FromPrefix(local, bits).Contains(address) : IsSameAddress(local, address))
                return true;
        }

        return false;
    }

    private List<(IPAddress Address, int Bits)> Read()
    {
        if (Volatile.Read(ref _cache) is { } last && clock.GetElapsedTime(last.At) < s_cacheDuration)
            return last.Addresses;
        List<(IPAddress, int)> addresses = [];
        foreach (var network in NetworkInterface.GetAllNetworkInterfaces())
        {
            foreach (var local in network.GetIPProperties().UnicastAddresses)
                addresses.Add((local.Address, local.PrefixLength));
        }

        Volatile.Write(ref _cache, new CachedAddresses(clock.GetTimestamp(), addresses));
        return addresses;
    }

    /// <summary>
    /// Compares addresses. A link-local address may include the number of its interface on one side only.
    /// </summary>
    private static bool IsSameAddress(IPAddress local, IPAddress other) =>
        local.GetAddressBytes().AsSpan().SequenceEqual(other.GetAddressBytes());

    private sealed record CachedAddresses(long At, List<(IPAddress Address, int Bits)> Addresses);
}
