namespace Dcp.Server.Config;

/// <summary>Turns a URL into an entry of [databases], a user, and the settings that its parameters stand for.</summary>
internal static class UrlEntry
{
    /// <summary>Adds the URLs. Returns the valid ones.</summary>
    /// <param name="getExtraKeys">Returns further keys for a URL's entry.</param>
    internal static List<DatabaseUrl> AddAll(
        IEnumerable<Variable> texts,
        VariableEntries entries,
        Func<DatabaseUrl, IEnumerable<(string, string?)>> getExtraKeys
    )
    {
        List<(DatabaseUrl Url, UrlParameters Parameters)> added = [];
        foreach (var text in texts)
        {
            if (DatabaseUrl.Parse(text, entries.Problems) is not { } url)
                continue;
            UrlParameters parameters = new(url, text.At, entries);
            var conflicts = added.Select(other =>
                FindConflict(url, other.Url) ?? FindConflict(parameters, other.Parameters)
            );
            if (conflicts.FirstOrDefault(reason => reason is not null) is { } conflict)
                entries.Problems.Error(text.At, conflict);
            foreach (var (_, setting, value) in parameters.Settings)
                entries.Set(setting, value);
            entries.AddDatabase(GetName(url), text.At, [.. getExtraKeys(url), .. parameters.Keys]);
            added.Add((url, parameters));
        }

        return [.. added.Select(one => one.Url)];
    }

    private static string GetName(DatabaseUrl url) => url["dbname"] ?? WildcardEntry.Any;

    private static string? FindConflict(DatabaseUrl url, DatabaseUrl other)
    {
        if (GetName(url) == GetName(other))
            return $"two URLs use the database name \"{GetName(url)}\": give them different names in DCP_DATABASES";
        return url["user"] == other["user"] && url["password"] != other["password"]
            ? "two URLs have different passwords for one user: use user= and password= in DCP_DATABASES"
            : null;
    }

    private static string? FindConflict(UrlParameters parameters, UrlParameters other) =>
        parameters
            .Settings.Concat(other.Settings)
            .GroupBy(one => (one.Setting, one.Value.Value))
            .Where(equal => equal.Count() == 1)
            .Select(only =>
                $"two URLs differ in {only.First().Parameter}, but {only.Key.Setting} applies to all databases"
            )
            .FirstOrDefault();
}
