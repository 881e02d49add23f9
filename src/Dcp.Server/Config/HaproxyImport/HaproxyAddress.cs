namespace Dcp.Server.Config.HaproxyImport;

/// <summary>Reads the addresses of bind and server lines, which may begin with an address family.</summary>
internal static class HaproxyAddress
{
    /// <summary>
    /// Families that dcp supports under another name. A Multipath TCP client continues with plain TCP if the other side
    /// does not support it.
    /// </summary>
    private static readonly string[] s_supportedFamilies =
    [
        "ipv4@",
        "ipv6@",
        "unix@",
        "tcp@",
        "tcp4@",
        "tcp6@",
        "mptcp@",
        "mptcp4@",
        "mptcp6@",
    ];

    private static readonly string[] s_unsupportedFamilies =
    [
        "abnsz@",
        "udp@",
        "udp4@",
        "udp6@",
        "quic4@",
        "quic6@",
        "fd@",
        "sockpair@",
        "rhttp@",
        "rev@",
    ];

    /// <summary>
    /// The address without HAProxy's prefixes: <c>unix@/path</c>, <c>ipv4@host:port</c>, <c>:::5432</c>.
    /// </summary>
    internal static string StripPrefix(string text)
    {
        var stripped = text;
        foreach (var prefix in s_supportedFamilies)
        {
            if (text.StartsWith(prefix, StringComparison.Ordinal))
                stripped = text[prefix.Length..];
        }
        if (text.StartsWith("abns@", StringComparison.Ordinal))
            return text[4..];
        var colon = stripped.LastIndexOf(':');
        var isBareIpv6 = colon > 0 && stripped[..colon].Contains(':') && stripped[0] != '[';
        return isBareIpv6 ? $"[{stripped[..colon]}]{stripped[colon..]}" : stripped;
    }

    /// <summary>The family of an address that dcp does not support, as written; null for all others.</summary>
    internal static string? FindUnsupportedFamily(string text) =>
        Array.Find(s_unsupportedFamilies, prefix => text.StartsWith(prefix, StringComparison.Ordinal));
}
