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
        foreach (var (local, prefixLength) in GetAddresses())
        {
            if (
                wholeNetworks
                    ? HbaAddress.FromPrefix(local, prefixLength).Contains(address)
                    : IsSameAddress(local, address)
            )
                return true;
        }

        return false;
    }

    private List<(IPAddress Address, int Bits)> GetAddresses()
    {
        if (Volatile.Read(ref _cache) is { } cached && clock.GetElapsedTime(cached.Timestamp) < s_cacheDuration)
            return cached.Addresses;
        List<(IPAddress, int)> addresses = [];
        foreach (var networkInterface in NetworkInterface.GetAllNetworkInterfaces())
        {
            foreach (var local in networkInterface.GetIPProperties().UnicastAddresses)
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

    private sealed record CachedAddresses(long Timestamp, List<(IPAddress Address, int Bits)> Addresses);
}
