namespace Dcp.Client;

/// <summary>
/// The parts of a connection URL, <c>postgresql://user:password@host:port,host:port/database?name=value</c>
/// (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING-URIS). The caller checks their values.
/// </summary>
public sealed class LibpqUrl
{
    private LibpqUrl(string scheme, string rest, int defaultPort)
    {
        var (location, query) = SplitAt(rest, '?');
        var (authority, path) = SplitAt(location, '/');
        var atSignIndex = authority.LastIndexOf('@');
        var (user, password) = SplitAt(authority[..Math.Max(atSignIndex, 0)], ':');
        var hostList = authority[(atSignIndex + 1)..];
        var pairs = (query ?? "").Split('&', StringSplitOptions.RemoveEmptyEntries);

        Set("user", user);
        Set("password", password);
        SetHosts(hostList, defaultPort);
        Set("dbname", path);
        Query = [.. pairs.Select(pair => SplitAt(pair, '='))];
        foreach (var (name, value) in Query)
            Set(Uri.UnescapeDataString(name), value);

        // SQLAlchemy's URLs name their driver after a plus sign, and frameworks name their adapter in the scheme.
        IsPostgres =
            scheme.Split('+')[0].ToLowerInvariant() is "postgresql" or "postgres" or "postgis" or "cockroachdb";
        HasAtSignAfterHost = (path ?? query)?.Contains('@') == true;
        var safeQuery = string.Join('&', pairs.Where(pair => !IsPassword(pair)));
        WithoutPassword =
            $"{scheme}://{(user.Length == 0 ? "" : user + "@")}{hostList}"
            + (path is null ? "" : "/" + path)
            + (safeQuery.Length == 0 ? "" : "?" + safeQuery);
    }

    /// <summary>The scheme is one of those that stand for the PostgreSQL protocol.</summary>
    public bool IsPostgres { get; }

    /// <summary>All parts that are not empty, by libpq's names: host, port, user, password, dbname, sslmode.</summary>
    public OrderedDictionary<string, string> Parameters { get; } = new(StringComparer.Ordinal);

    /// <summary>The pairs after the question mark, as written. A value is null if there is no equals sign.</summary>
    public IReadOnlyList<(string Name, string? Value)> Query { get; }

    /// <summary>A slash or question mark in the password has probably ended the host early.</summary>
    public bool HasAtSignAfterHost { get; }

    /// <summary>An IPv6 address lacks its closing bracket.</summary>
    public bool HasUnclosedBracket { get; private set; }

    /// <summary>The URL without its passwords, which is safe to display and store.</summary>
    public string WithoutPassword { get; }

    public string? this[string name] => Parameters.GetValueOrDefault(name);

    /// <summary>Null if the text has no scheme.</summary>
    /// <param name="defaultPort">The port of a host that has none, if another host has one.</param>
    public static LibpqUrl? Parse(string text, int defaultPort = 5432) =>
        text.Split("://", 2) is [var scheme, var rest] ? new LibpqUrl(scheme, rest, defaultPort) : null;

    private void SetHosts(string hostList, int defaultPort)
    {
        (string Name, string? Port)[] hosts = [.. hostList.Split(',').Select(SplitPort)];
        Set("host", string.Join(',', hosts.Select(host => host.Name)));
        if (hosts.Any(host => !string.IsNullOrEmpty(host.Port)))
            Set("port", string.Join(',', hosts.Select(host => host.Port is null or "" ? $"{defaultPort}" : host.Port)));
    }

    private (string Name, string? Port) SplitPort(string host)
    {
        if (host is not ['[', .. var inner])
            return SplitAt(host, ':');
        var (address, after) = SplitAt(inner, ']');
        HasUnclosedBracket |= after is null;
        return (address, after?.TrimStart(':'));
    }

    private void Set(string name, string? encodedValue)
    {
        if (!string.IsNullOrEmpty(encodedValue))
            Parameters[name] = Uri.UnescapeDataString(encodedValue);
    }

    private static bool IsPassword(string pair) =>
        Uri.UnescapeDataString(SplitAt(pair, '=').Before) is "password" or "sslpassword";

    private static (string Before, string? After) SplitAt(string text, char separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, null);
}
