using System.Globalization;
using System.Net;

namespace Dcp.Server.Config.Hba;

/// <summary>
/// The addresses that a rule applies to: all, a network of either family, or this host's own. Immutable.
/// </summary>
/// <param name="network">Null for all addresses.</param>
internal sealed class HbaAddress(byte[]? network, byte[] mask)
{
    internal static HbaAddress All { get; } = new(null, []);

    private static HbaAddress SameHost { get; } = new(null, []) { IncludesLocalNetworks = false };

    private static HbaAddress SameNetwork { get; } = new(null, []) { IncludesLocalNetworks = true };

    /// <summary>True for the networks of this host, false for its addresses only, and null for other rules.</summary>
    private bool? IncludesLocalNetworks { get; init; }

    /// <summary>The address has bits outside its mask. They are ignored, and probably a mistake.</summary>
    internal bool HasStrayBits { get; private init; }

    /// <summary>
    /// Reads <c>all</c>, <c>samehost</c>, <c>samenet</c>, <c>ADDRESS/BITS</c>, or an address and a mask. Null for
    /// anything else; <paramref name="error"/> then has the reason.
    /// </summary>
    internal static HbaAddress? Read(HbaTokens tokens, out string error)
    {
        error = "missing address";
        if (!tokens.TryReadWord(out var word, out var isQuoted))
            return null;
        if (!isQuoted && word == "all")
            return All;
        if (!isQuoted && word == "samehost")
            return SameHost;
        if (!isQuoted && word == "samenet")
            return SameNetwork;
        error = $"\"{word}\" is not an IP address or CIDR range; host names are not supported";
        var slash = word.IndexOf('/', StringComparison.Ordinal);
        if (!IPAddress.TryParse(slash < 0 ? word : word[..slash], out var address))
            return null;
        var bytes = address.GetAddressBytes();
        if (slash >= 0)
        {
            var prefixText = word[(slash + 1)..];
            if (
                !int.TryParse(prefixText, NumberStyles.None, CultureInfo.InvariantCulture, out var prefixLength)
                || prefixLength > bytes.Length * 8
            )
                return null;
            return FromPrefix(address, prefixLength);
        }

        error = $"{word} requires a CIDR prefix length or a netmask";
        if (
            !tokens.TryReadWord(out var mask, out _)
            || !IPAddress.TryParse(mask, out var maskAddress)
            || maskAddress.AddressFamily != address.AddressFamily
        )
            return null;
        return FromMask(bytes, maskAddress.GetAddressBytes());
    }

    internal bool Contains(IPAddress address)
    {
        if (IncludesLocalNetworks is { } wholeNetworks)
            return LocalNetworks.Shared.Contains(address, wholeNetworks);
        if (network is null)
            return true;
        if (address.IsIPv4MappedToIPv6)
            address = address.MapToIPv4();
        var bytes = address.GetAddressBytes();
        if (bytes.Length != network.Length)
            return false;
        for (var i = 0; i < bytes.Length; i++)
        {
            if ((bytes[i] & mask[i]) != network[i])
                return false;
        }

        return true;
    }

    internal static HbaAddress FromPrefix(IPAddress address, int prefixLength)
    {
        var mask = new byte[address.GetAddressBytes().Length];
        for (var i = 0; i < mask.Length; i++)
            mask[i] = (byte)(0xFF00 >> Math.Clamp(prefixLength - (8 * i), 0, 8));
        return FromMask(address.GetAddressBytes(), mask);
    }

    private static HbaAddress FromMask(byte[] address, byte[] mask)
    {
        byte[] network = [.. address.Select((part, i) => (byte)(part & mask[i]))];
        return new HbaAddress(network, mask) { HasStrayBits = !network.AsSpan().SequenceEqual(address) };
    }
}
