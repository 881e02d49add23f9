namespace Dcp.Server.Config;

/// <summary>
/// A connection URL as libpq reads it. Messages never quote any part of the URL, which could be the password.
/// </summary>
internal sealed class DatabaseUrl
{
    internal const string ExpectedFormat = "postgresql://USER:PASSWORD@HOST:PORT/DATABASE";

    private const string EncodingHint = "in a password, encode / as %2F, ? as %3F, @ as %40 and % as %25";

    private readonly OrderedDictionary<string, string> _parameters = new(StringComparer.Ordinal);

    private DatabaseUrl() { }

    /// <summary>All parts that are not empty, by libpq's names: host, port, user, password, dbname, sslmode.</summary>
    internal IReadOnlyDictionary<string, string> Parameters => _parameters;

    internal string? this[string key] => _parameters.GetValueOrDefault(key);

    /// <summary>Null if the text is not a URL of a database; the reason is reported.</summary>
    internal static DatabaseUrl? Parse(Variable variable, ProblemList problems)
    {
        DatabaseUrl url = new();
        if (url.Read(variable.Value.Trim()) is not { } error)
            return url;
        problems.Error(variable.At, $"{error}; expected {ExpectedFormat}");
        return null;
    }

    private string? Read(string text)
    {
        // SQLAlchemy's URLs name their driver after a plus sign, and Django's and Rails's may begin with postgis.
        if (
            text.Split("://", 2) is not [var scheme, var rest]
            || scheme.Split('+')[0] is not ("postgresql" or "postgres" or "postgis")
        )
            return "not a PostgreSQL URL";
        var (location, query) = SplitAt(rest, '?');
        var (authority, path) = SplitAt(location, '/');
        var atSignIndex = authority.LastIndexOf('@');
        if (path.Contains('@') || (!location.Contains('/') && query.Contains('@')))
            return $"the URL has an @ after its host: {EncodingHint}";
        if (atSignIndex >= 0)
        {
            var (user, password) = SplitAt(authority[..atSignIndex], ':');
            SetParameter("user", user);
            SetParameter("password", password);
        }

        ReadHosts(authority[(atSignIndex + 1)..]);
        SetParameter("dbname", path);
        foreach (var pair in query.Split('&', StringSplitOptions.RemoveEmptyEntries))
        {
            if (pair.Split('=', 2) is not [{ Length: > 0 } key, var value] || !key.All(IsNameChar))
                return $"the URL's parameters must be NAME=VALUE pairs: {EncodingHint}";
            if (key == "sslmode" && value.Length == 0)
                return "the URL's sslmode is empty";
            SetParameter(key, value);
        }

        if (this["host"] is null && _parameters.Remove("hostaddr", out var addresses))
            _parameters["host"] = addresses;
        if (this["port"]?.Split(',').All(port => ushort.TryParse(port, out var number) && number > 0) == false)
            return $"the URL's port is not a number from 1 to 65535: {EncodingHint}";
        if (_parameters.Values.Any(value => value.Any(char.IsControl)))
            return "the URL contains a control character";
        return this["host"] is null ? "the URL has no host (for a Unix socket, add ?host=/run/postgresql)" : null;

        static bool IsNameChar(char c) => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.';
    }

    private void ReadHosts(string text)
    {
        (string Host, string Port)[] hosts = [.. text.Split(',').Select(SplitPort)];
        SetParameter("host", string.Join(',', hosts.Select(item => item.Host)));
        if (hosts.Any(item => item.Port.Length > 0))
            SetParameter("port", string.Join(',', hosts.Select(item => item.Port.Length > 0 ? item.Port : "5432")));

        static (string, string) SplitPort(string host) =>
            host is ['[', .. var inner] && SplitAt(inner, ']') is var (address, after)
                ? (address, after.TrimStart(':'))
                : SplitAt(host, ':');
    }

    private void SetParameter(string key, string encoded)
    {
        if (encoded.Length > 0)
            _parameters[key] = Uri.UnescapeDataString(encoded);
    }

    private static (string Before, string After) SplitAt(string text, char separator) =>
        text.Split(separator, 2) is [var before, var after] ? (before, after) : (text, "");
}
