using System.Collections.Immutable;
using System.Net;

namespace Dcp.Server.Session;

/// <summary>
/// Addresses that are about to be removed from this host, such as a floating address before it moves. Clients that
/// connected to such an address are disconnected as soon as they hold no server. New clients wait meanwhile, as the
/// address may stay after all. Any thread.
/// </summary>
internal sealed class DrainingAddresses
{
    private readonly Lock _lock = new();

    /// <summary>Null instead of empty, so that the check in every transaction is cheap.</summary>
    private ImmutableDictionary<IPAddress, bool>? _holdsNewClientsByAddress;

    /// <summary>No address is being drained. In this usual case, connections need not be checked.</summary>
    internal bool IsEmpty => Volatile.Read(ref _holdsNewClientsByAddress) is null;

    internal IEnumerable<IPAddress> All => Volatile.Read(ref _holdsNewClientsByAddress)?.Keys ?? [];

    internal bool Contains(EndPoint? localEndPoint) => FindHoldsNewClients(localEndPoint) is not null;

    /// <summary>New clients of this address have to wait.</summary>
    internal bool ShouldHoldNewClients(EndPoint? localEndPoint) => FindHoldsNewClients(localEndPoint) is true;

    internal static bool Matches(EndPoint? localEndPoint, IPAddress address) =>
        localEndPoint is IPEndPoint ip && Normalize(ip.Address).Equals(address);

    internal bool IsDraining(IPAddress address) =>
        Volatile.Read(ref _holdsNewClientsByAddress)?.ContainsKey(address) == true;

    /// <summary>Begins to drain an address.</summary>
    internal void Begin(IPAddress address) => Update(addresses => addresses.SetItem(address, true));

    /// <summary>
    /// All clients of the address are disconnected. Until <see cref="Cancel"/>, new ones are disconnected at once.
    /// </summary>
    internal void Finish(IPAddress address) =>
        Update(addresses => addresses.ContainsKey(address) ? addresses.SetItem(address, false) : addresses);

    /// <summary>Accepts clients again, because the address stays.</summary>
    internal void Cancel(IPAddress address) => Update(addresses => addresses.Remove(address));

    private void Update(Func<ImmutableDictionary<IPAddress, bool>, ImmutableDictionary<IPAddress, bool>> update)
    {
        lock (_lock)
        {
            var updated = update(_holdsNewClientsByAddress ?? ImmutableDictionary<IPAddress, bool>.Empty);
            Volatile.Write(ref _holdsNewClientsByAddress, updated.IsEmpty ? null : updated);
        }
    }

    private bool? FindHoldsNewClients(EndPoint? localEndPoint)
    {
        if (
            Volatile.Read(ref _holdsNewClientsByAddress) is not { } holdsByAddress
            || localEndPoint is not IPEndPoint { Address: var address }
        )
            return null;
        return holdsByAddress.TryGetValue(Normalize(address), out var holdsNewClients) ? holdsNewClients : null;
    }

    private static IPAddress Normalize(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
