namespace Dcp.Server.Config.Schema;

/// <summary>
/// A name, an address, a directory or an <c>@name</c>, or a comma-separated list of them. The text is kept unchanged.
/// </summary>
internal sealed class HostsKind(bool allowsList) : ValueKind<string?>
{
    public override string AllowedValues =>
        $"a host name, an address, /directory or @name{(allowsList ? ", or a comma-separated list of them" : "")}";

    public override bool TryParse(string text, out string? value)
    {
        value = text;
        return (allowsList || !text.Contains(','))
            && Split(text).All(host => host.Length > 0 && !host.Any(char.IsWhiteSpace));
    }

    /// <summary>
    /// The port after a name or an IPv4 address, or after an IPv6 address in brackets; null for none.
    /// </summary>
    internal static string? FindPort(string host)
    {
        var colon = host.LastIndexOf(':');
        return
            colon > 0
            && !host.StartsWith('/')
            && (host[colon - 1] == ']' || host.IndexOf(':') == colon)
            && host.Length > colon + 1
            && host[(colon + 1)..].All(char.IsAsciiDigit)
            ? host[(colon + 1)..]
            : null;
    }

    internal static IEnumerable<string> Split(string hosts) => hosts.Split(',').Select(host => host.Trim());
}
