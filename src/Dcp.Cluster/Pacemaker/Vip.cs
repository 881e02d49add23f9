using System.Net;

namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// A floating address with the length of its network's prefix, and the interface it is put on (null: the one in its
/// network).
/// </summary>
internal sealed record Vip(IPAddress Address, int PrefixLength, string? Interface = null)
{
    /// <summary>
    /// Names the link to the VIP's clients. The resource's name would not do, because an edit that is not pushed yet
    /// can give it to another address.
    /// </summary>
    internal string Link => Interface ?? Address.ToString();
}
