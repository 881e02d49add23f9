namespace Dcp.Server.Config;

/// <summary>
/// An entry of [databases] that stands for many databases: <c>*</c> for all that have no entry, and <c>*_ro</c> for all
/// names with this ending. Without dbname, <c>app_ro</c> leads to the database <c>app</c>.
/// </summary>
internal static class WildcardEntry
{
    public const string CatchAll = "*";

    public static bool IsWildcard(string name) => name.StartsWith(CatchAll, StringComparison.Ordinal);

    /// <summary>The entry of one database. Null if the entry does not stand for this name.</summary>
    public static DatabaseConfig? Resolve(DatabaseConfig wildcard, string name)
    {
        if (!Matches(wildcard.Name, name))
            return null;
        var entry = wildcard.ForDatabase(name);
        return wildcard.Name == CatchAll || wildcard.DbNameAsWritten is not null
            ? entry
            : entry with
            {
                DbNameAsWritten = name[..^GetSuffix(wildcard.Name).Length],
            };
    }

    /// <summary>Returns true if the wildcard matches this name.</summary>
    public static bool Matches(string wildcard, string name) =>
        wildcard == CatchAll
        || (name.Length > GetSuffix(wildcard).Length && name.EndsWith(GetSuffix(wildcard), StringComparison.Ordinal));

    /// <summary>Returns the name that the wildcard maps to this database.</summary>
    public static string AddSuffix(string wildcard, string database) => database + GetSuffix(wildcard);

    private static string GetSuffix(string wildcard) => wildcard[CatchAll.Length..];
}
