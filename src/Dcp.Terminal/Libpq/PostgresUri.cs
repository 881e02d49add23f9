using Npgsql;

namespace Dcp.Terminal;

/// <summary>
/// A libpq connection URI: <c>postgresql://user:password@host:port/database?sslmode=…</c>
/// (https://www.postgresql.org/docs/current/libpq-connect.html#LIBPQ-CONNSTRING-URIS). It may list several hosts, which
/// <c>load_balance_hosts</c> balances connections across.
/// </summary>
internal sealed class PostgresUri
{
    private static readonly string[] Schemes = ["postgresql://", "postgres://"];

    private PostgresUri(string withoutPassword, PostgresUriSettings settings)
    {
        WithoutPassword = withoutPassword;
        Settings = settings.Build(Environment.GetEnvironmentVariable);
        Hosts = settings.Hosts;
        IsLoadBalanced = settings.IsLoadBalanced;
        IgnoredParameters = [.. settings.IgnoredParameters];
    }

    /// <summary>The URI without its passwords, which is safe to display and store.</summary>
    public string WithoutPassword { get; }

    /// <summary>
    /// Npgsql's settings for the first host. Pooling is off, so that each workload connection is a physical one.
    /// </summary>
    public NpgsqlConnectionStringBuilder Settings { get; }

    /// <summary>The hosts and their ports; never empty.</summary>
    public IReadOnlyList<(string Host, int Port)> Hosts { get; }

    /// <summary>
    /// True if connections are distributed round-robin; false if all go to the first reachable host.
    /// </summary>
    public bool IsLoadBalanced { get; }

    /// <summary>Parameters that are accepted but have no effect.</summary>
    public IReadOnlyList<string> IgnoredParameters { get; }

    /// <exception cref="BadInputException">The URI is invalid. The message omits the password.</exception>
    public static PostgresUri Parse(string uri) => Parse(uri, new PostgresUriSettings());

    /// <summary>Parses the URI of an admin console, with the console's default database and port.</summary>
    public static PostgresUri ParseConsole(string uri) => Parse(uri, ConsoleSettings());

    public static PostgresUriSettings ConsoleSettings() => new("pgbouncer", 6432);

    private static PostgresUri Parse(string uri, PostgresUriSettings settings)
    {
        var scheme = Schemes.FirstOrDefault(s => uri.StartsWith(s, StringComparison.OrdinalIgnoreCase))
            ?? throw new BadInputException(
                "the URI must begin with postgresql://, as in postgresql://user:password@host:5432/database"
            );
        var (location, query) = SplitAt(uri[scheme.Length..], '?');
        var (authority, database) = SplitAt(location, '/');
        var at = authority.LastIndexOf('@');
        var (user, password) = SplitAt(at < 0 ? "" : authority[..at], ':');
        (string Host, string? Port)[] hosts = [.. authority[(at + 1)..].Split(',').Select(SplitHost)];

        SetIfPresent(settings, "user", user);
        SetIfPresent(settings, "password", password);
        SetIfPresent(settings, "host", string.Join(',', hosts.Select(host => host.Host)));
        if (hosts.Any(host => host.Port is not null))
            SetIfPresent(settings, "port", string.Join(',', hosts.Select(host => host.Port)));
        SetIfPresent(settings, "dbname", database);

        List<string> safeParameters = [];
        foreach (var pair in (query ?? "").Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            var (encodedName, value) = SplitAt(pair, '=');
            var name = Decode(encodedName);
            SetIfPresent(settings, name, value);
            if (name is not ("password" or "sslpassword"))
                safeParameters.Add(pair);
        }

        var safeUri =
            scheme
            + (user.Length == 0 ? "" : user + "@")
            + authority[(at + 1)..]
            + (database is null ? "" : "/" + database)
            + (safeParameters.Count == 0 ? "" : "?" + string.Join('&', safeParameters));
        return new PostgresUri(safeUri, settings);
    }

    private static void SetIfPresent(PostgresUriSettings settings, string name, string? value)
    {
        if (!string.IsNullOrEmpty(value))
            settings.Set(name, Decode(value));
    }

    private static (string Before, string? After) SplitAt(string text, char separator)
    {
        var at = text.IndexOf(separator, StringComparison.Ordinal);
        return at < 0 ? (text, null) : (text[..at], text[(at + 1)..]);
    }

    private static (string Host, string? Port) SplitHost(string text)
    {
        if (!text.StartsWith('['))
            return SplitAt(text, ':');

        var end = text.IndexOf(']', StringComparison.Ordinal);
        if (end < 0)
            throw new BadInputException($"missing ']' in the URI's host '{text}'");
        var rest = text[(end + 1)..];
        return (text[1..end], rest.StartsWith(':') ? rest[1..] : null);
    }

    private static string Decode(string text)
    {
        // Uri.UnescapeDataString ignores an invalid escape, but libpq rejects it.
        for (var i = 0; i < text.Length; i++)
        {
            var isEscape =
                i + 2 < text.Length && char.IsAsciiHexDigit(text[i + 1]) && char.IsAsciiHexDigit(text[i + 2]);
            if (text[i] == '%' && !isEscape)
                throw new BadInputException("'%' in the URI must be followed by two hexadecimal digits");
        }

        return Uri.UnescapeDataString(text);
    }
}
