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

    /// <summary>Null if it would be empty, which each transaction asks.</summary>
    private ImmutableDictionary<IPAddress, bool>? _addresses;

    /// <summary>No address is being drained. In this usual case, connections need not be checked.</summary>
    internal bool IsEmpty => Volatile.Read(ref _addresses) is null;

    internal bool Contains(EndPoint? local) => Find(local) is not null;

    /// <summary>New clients of this address have to wait.</summary>
    internal bool ShouldHoldNewClients(EndPoint? local) => Find(local) is true;

    internal static bool Matches(EndPoint? local, IPAddress address) =>
        local is IPEndPoint ip && Normalize(ip.Address).Equals(address);

    internal bool IsDraining(IPAddress address) => Volatile.Read(ref _addresses)?.ContainsKey(address) == true;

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
            var changed = update(_addresses ?? ImmutableDictionary<IPAddress, bool>.Empty);
            Volatile.Write(ref _addresses, changed.IsEmpty ? null : changed);
        }
    }

    private bool? Find(EndPoint? local)
    {
        if (Volatile.Read(ref _addresses) is not { } all || local is not IPEndPoint { Address: var address })
            return null;
        return all.TryGetValue(Normalize(address), out var holdsNewClients) ? holdsNewClients : null;
    }

    private static IPAddress Normalize(IPAddress address) => address.IsIPv4MappedToIPv6 ? address.MapToIPv4() : address;
}
