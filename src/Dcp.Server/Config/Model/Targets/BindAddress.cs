using System.Globalization;
using System.Net;
using System.Text;

namespace Dcp.Server.Config;

/// <summary>An address on which a frontend listens.</summary>
/// <param name="Host">An address, a name, <c>*</c> for all, or the path (<c>/…</c>, <c>@…</c>) of a Unix
/// socket.</param>
public sealed record BindAddress(string Host, int Port)
{
    public const string AllowedForms = "*:port, address:port, [IPv6]:port, name:port, /path or @name";

    public bool IsUnix => Host.StartsWith('/') || Host.StartsWith('@');

    /// <summary>The same address as one to connect to.</summary>
    public Target Target => IsUnix ? Target.FromSocketPath(Host) : new Target(Host, Port);

    public override string ToString() => IsUnix ? Host : $"{(Host.Contains(':') ? $"[{Host}]" : Host)}:{Port}";

    public static BindAddress? Parse(string text)
    {
        if (text.StartsWith('/') || text.StartsWith('@'))
            return text.Length > 1 && Encoding.UTF8.GetByteCount(text) <= Target.MaxSocketPathLength
                ? new BindAddress(text, 0)
                : null;
        return SplitHostPort(text) is var (host, port) ? new BindAddress(host.Length == 0 ? "*" : host, port) : null;
    }

    /// <summary>Addresses that are separated by commas; null if one of them has another form.</summary>
    public static IReadOnlyList<BindAddress>? ParseList(string text)
    {
        BindAddress?[] parsed = [.. text.Split(',').Select(word => Parse(word.Trim()))];
        return parsed.Contains(null) ? null : [.. parsed.OfType<BindAddress>()];
    }

    /// <summary>Splits a host and its port; the host may be empty. Null if the text has another form.</summary>
    internal static (string Host, int Port)? SplitHostPort(string text)
    {
        var colon = text.LastIndexOf(':');
        if (
            colon < 0
            || !int.TryParse(text.AsSpan(colon + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var port)
            || port is < 1 or > 65_535
        )
            return null;
        var host = text[..colon];
        if (host is ['[', .., ']'])
            return IPAddress.TryParse(host[1..^1], out _) ? (host[1..^1], port) : null;
        return host.Contains(':') || host.Any(char.IsWhiteSpace) ? null : (host, port);
    }
}
