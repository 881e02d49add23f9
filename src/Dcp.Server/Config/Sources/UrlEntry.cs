using Dcp.Server.Config.Schema;

namespace Dcp.Server.Config;

/// <summary>Turns a URL into an entry of [databases], a user, and the settings that its parameters stand for.</summary>
internal static class UrlEntry
{
    /// <summary>libpq's parameters that are settings of the whole process here.</summary>
    private static readonly Dictionary<string, string> s_settings = new(StringComparer.Ordinal)
    {
        ["sslmode"] = "server_tls_sslmode",
        ["sslrootcert"] = "server_tls_ca_file",
        ["sslcert"] = "server_tls_cert_file",
        ["sslkey"] = "server_tls_key_file",
        ["sslnegotiation"] = "server_tls_sslnegotiation",
        ["connect_timeout"] = "server_connect_timeout",
    };

    /// <summary>Adds the URLs. Returns the valid ones.</summary>
    /// <param name="getExtraKeys">Returns further keys for a URL's entry.</param>
    internal static List<DatabaseUrl> AddAll(
        IEnumerable<Variable> texts,
        VariableEntries entries,
        Func<DatabaseUrl, IEnumerable<(string, string?)>> getExtraKeys
    )
    {
        List<DatabaseUrl> urls = [];
        foreach (var text in texts)
        {
            if (DatabaseUrl.Parse(text, entries.Problems) is not { } url)
                continue;
            if (
                urls.Select(other => FindConflict(url, other)).FirstOrDefault(reason => reason is not null) is
                { } conflict
            )
                entries.Problems.Error(text.At, conflict);
            Add(url, text.At, entries, getExtraKeys(url));
            urls.Add(url);
        }

        return urls;
    }

    private static string GetName(DatabaseUrl url) => url["dbname"] ?? WildcardEntry.Any;

    private static string? FindConflict(DatabaseUrl url, DatabaseUrl other)
    {
        if (GetName(url) == GetName(other))
            return $"two URLs use the database name \"{GetName(url)}\": give them different names in DCP_DATABASES";
        if (url["user"] == other["user"] && url["password"] != other["password"])
            return "two URLs have different passwords for one user: use user= and password= in DCP_DATABASES";
        return s_settings.Keys.FirstOrDefault(key => url[key] != other[key]) is { } parameter
            ? $"two URLs differ in {parameter}, but {s_settings[parameter]} applies to all databases"
            : null;
    }

    private static void Add(
        DatabaseUrl url,
        Position at,
        VariableEntries entries,
        IEnumerable<(string, string?)> extraKeys
    )
    {
        List<(string, string?)> keys = [.. extraKeys];
        foreach (var (key, value) in url.Keys.Where(pair => pair.Key is not ("user" or "password")))
        {
            if ((key, value) is ("sslrootcert", "system"))
                UseSystemAuthorities(url, at, entries);
            else if (s_settings.TryGetValue(key, out var setting))
                entries.Set(setting, new(value, at));
            else if (DatabaseKeys.All.Any(known => known.Name == key))
                keys.Add((key, value));
            else
                entries.Problems.Warning(at, $"URL parameter {SettingsTable.Truncate(key)} is ignored");
        }

        entries.AddDatabase(GetName(url), at, keys);
    }

    /// <summary>dcp trusts the system's authorities if no file is named. libpq then insists on verify-full.</summary>
    private static void UseSystemAuthorities(DatabaseUrl url, Position at, VariableEntries entries)
    {
        if (url["sslmode"] is null)
            entries.Set("server_tls_sslmode", new("verify-full", at));
        else if (url["sslmode"] != "verify-full")
            entries.Problems.Error(at, "sslrootcert=system requires sslmode=verify-full");
    }
}
