using Dcp.Client;

namespace Dcp.Server.Config;

/// <summary>Turns a URL into an entry of [databases], a user, and the settings that its parameters stand for.</summary>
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
        List<(LibpqUrl Url, UrlParameters Parameters)> added = [];
        foreach (var variable in urlVariables)
        {
            if (DatabaseUrl.Parse(variable, entries.Problems) is not { } url)
                continue;
            UrlParameters parameters = new(url, variable.At, entries);
            var conflicts = added.Select(other =>
                FindConflict(url, other.Url) ?? FindConflict(parameters, other.Parameters)
            );
            if (conflicts.FirstOrDefault(reason => reason is not null) is { } conflict)
                entries.Problems.Error(variable.At, conflict);
            foreach (var (_, setting, value) in parameters.Settings)
                entries.Set(setting, value);
            entries.AddDatabase(GetEntryName(url), variable.At, [.. getExtraKeys(url), .. parameters.EntryKeys]);
            added.Add((url, parameters));
        }

        return [.. added.Select(item => item.Url)];
    }

    private static string GetEntryName(LibpqUrl url) => url["dbname"] ?? WildcardEntry.CatchAll;

    private static string? FindConflict(LibpqUrl url, LibpqUrl other)
    {
        if (GetEntryName(url) == GetEntryName(other))
            return $"two URLs use the database name \"{GetEntryName(url)}\": give them different names in DCP_DATABASES";
        return url["user"] == other["user"] && url["password"] != other["password"]
            ? "two URLs have different passwords for one user: use user= and password= in DCP_DATABASES"
            : null;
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
