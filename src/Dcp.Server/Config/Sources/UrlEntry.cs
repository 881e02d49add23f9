using Dcp.Client;

namespace Dcp.Server.Config;

/// <summary>Turns a URL into an entry of [databases], and the settings that its parameters stand for.</summary>
internal static class UrlEntry
{
    /// <summary>Adds the URLs. Returns the valid ones.</summary>
    /// <param name="getExtraKeys">Returns further keys for a URL's entry.</param>
    internal static List<LibpqUrl> AddAll(
        IEnumerable<Variable> urlVariables,
        VariableEntries entries,
        Func<LibpqUrl, IEnumerable<(string, string?)>> getExtraKeys
    )
    {
        List<(LibpqUrl Url, UrlParameters Parameters, Position At)> added = [];
        foreach (var variable in urlVariables)
        {
            if (DatabaseUrl.Parse(variable, entries.Problems) is not { } url)
                continue;
            UrlParameters parameters = new(url.Parameters, variable.At, entries);
            var conflicts = added.Select(other =>
                FindConflict(url, other.Url) ?? FindConflict(parameters, other.Parameters)
            );
            if (conflicts.FirstOrDefault(reason => reason is not null) is { } conflict)
                entries.Problems.Error(variable.At, conflict);
            foreach (var (_, setting, value) in parameters.Settings)
                entries.Set(setting, value);
            added.Add((url, parameters, variable.At));
        }

        // TLS settings that all URLs share are global, so that they also protect the entries of DCP_DATABASES.
        var sharesTls = added.All(item => GetTlsKeys(item.Parameters).SetEquals(GetTlsKeys(added[0].Parameters)));
        foreach (var (url, parameters, at) in added)
        {
            if (sharesTls)
                SetGlobalTls(parameters, entries);
            var tlsKeys = sharesTls ? [] : GetTlsKeys(parameters);
            entries.AddDatabase(GetEntryName(url), at, [.. getExtraKeys(url), .. tlsKeys, .. parameters.EntryKeys]);
        }

        return [.. added.Select(item => item.Url)];
    }

    /// <summary>
    /// The key=value pairs of an entry that logs in as the URL's user, for a tool that writes a configuration file. The
    /// connect timeout and the TLS versions are global, so they are left to that file.
    /// </summary>
    /// <param name="url">Valid parameters without control characters. The environment adds nothing to them.</param>
    internal static string FormatWithForcedUser(IReadOnlyDictionary<string, string> url)
    {
        ProblemList problems = new();
        UrlParameters parameters = new(url, new Position("URL", 0), new(EnvironmentVariables.None, problems));
        if (problems.HasErrors)
            throw new ArgumentException(string.Join('\n', problems.ToList()), nameof(url));
        return VariableEntries.FormatPairs([
            .. parameters.EntryKeys,
            .. GetTlsKeys(parameters),
            ("user", url["user"]),
            ("password", url.GetValueOrDefault("password")),
        ]);
    }

    private static HashSet<(string Key, string? Value)> GetTlsKeys(UrlParameters parameters) =>
        [.. parameters.TlsKeys.Select(item => (item.Key, (string?)item.Value.Value))];

    private static void SetGlobalTls(UrlParameters parameters, VariableEntries entries)
    {
        foreach (var (setting, value) in parameters.TlsKeys)
        {
            // The system's trust store is the global default.
            if ((setting, value.Value) is not ("server_tls_ca_file", LibpqSecurity.SystemAuthorities))
                entries.Set(setting, value);
        }
    }

    private static string GetEntryName(LibpqUrl url) => url["dbname"] ?? WildcardEntry.CatchAll;

    private static string? FindConflict(LibpqUrl url, LibpqUrl other)
    {
        if (GetEntryName(url) == GetEntryName(other))
            return $"two URLs use the database name \"{GetEntryName(url)}\": give them different names in DCP_DATABASES";
        return url["user"] == other["user"] && url["password"] != other["password"] ? UrlUsers.ConflictError : null;
    }

    private static string? FindConflict(UrlParameters parameters, UrlParameters other) =>
        parameters
            .Settings.Concat(other.Settings)
            .GroupBy(item => (item.Setting, item.Value.Value))
            .Where(group => group.Count() == 1)
            .Select(group =>
                $"two URLs differ in {group.First().Parameter}, but {group.Key.Setting} applies to all databases"
            )
            .FirstOrDefault();
}
