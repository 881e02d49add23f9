using System.Text;
using Dcp.Wire;

namespace Dcp.Server.Sql;

/// <summary>A statement that was prepared by SQL (PREPARE).</summary>
/// <param name="Scope">The session's settings at that time, as far as they affect its meaning.</param>
/// <param name="PreparedAt">The <see cref="LogicalClock"/> at that time.</param>
/// <param name="IsPortable">Preparing it again with these settings gives it the same meaning.</param>
internal sealed record PreparedText(
    string Name,
    string Sql,
    KeyValuePair<string, string>[] Scope,
    long PreparedAt,
    bool IsPortable
)
{
    /// <summary>
    /// The reason why the last server could not prepare the statement again, such as a missing table.
    /// </summary>
    internal ErrorFields? Error { get; set; }

    /// <param name="listed">The text from pg_prepared_statements, which is the whole query that contained the
    /// PREPARE.</param>
    /// <param name="unsure">The parts that the database may have read with other settings.</param>
    internal static PreparedText Of(
        string name,
        string listed,
        KeyValuePair<string, string>[] scope,
        ParseDependencies unsure = ParseDependencies.None
    )
    {
        var sql = Find(listed, name) ?? Quoted(listed, name);
        var needs = ParseDependencies.Names | ParseDependencyScan.Of(Encoding.UTF8.GetBytes(sql), SqlRules.Standard);
        var isPortable = (needs & (ParseDependencies.Clock | unsure)) == 0;
        return new(name, sql, scope, LogicalClock.Next(), isPortable);
    }

    /// <summary>The setting belongs to a <see cref="Scope"/>.</summary>
    internal static bool DependsOn(string setting) =>
        SettingNames.Rescopes(setting)
        && !SettingNames.NamesObject(setting)
        && !SettingNames.Is(setting, SettingNames.Encoding);

    /// <summary>This statement of a server can stand in for a client's.</summary>
    internal bool Serves(PreparedText wanted) =>
        ReferenceEquals(this, wanted)
        || (
            IsPortable
            && PreparedAt >= wanted.PreparedAt
            && Name == wanted.Name
            && Sql == wanted.Sql
            && HasScope(wanted.Scope)
        );

    /// <summary>The PREPARE for a name in a query with several statements, or null.</summary>
    internal static string? Find(string sql, string name)
    {
        var bytes = Encoding.UTF8.GetBytes(sql);
        SqlReader reader = new(bytes);
        string? found = null;
        var count = 0;
        while (reader.Read())
        {
            if (reader.Kind == SqlTokenKind.Semicolon)
                continue;
            var start = reader.Start;
            var isIt = reader.Is("prepare"u8) && reader.Read() && reader.IsName && Cut(reader.Name) == name;
            reader.SkipStatement();
            count++;
            // If one query prepares a name twice, with a DEALLOCATE in between, the last PREPARE counts.
            if (isIt)
                found = Encoding.UTF8.GetString(bytes.AsSpan(start..reader.Start)).Trim();
        }

        // A query with nothing else stays as it is, for pg_prepared_statements.
        return found is not null && count == 1 ? sql : found;
    }

    internal bool HasScope(KeyValuePair<string, string>[] other)
    {
        foreach (var (name, value) in other)
        {
            if (!Array.Exists(Scope, own => SettingNames.Is(own.Key, name) && own.Value == value))
                return false;
        }

        return Scope.Length == other.Length;
    }

    /// <summary>
    /// Puts the name in quotes again if it needs them. CockroachDB rewrites a PREPARE without quotes, which could not
    /// run again, or would prepare another name.
    /// </summary>
    private static string Quoted(string text, string name)
    {
        var head = $"PREPARE {name}";
        return text.StartsWith(head, StringComparison.Ordinal) && text.Length > head.Length && text[head.Length] == ' '
            ? $"PREPARE {Quote.Name(name)}{text[head.Length..]}"
            : text;
    }

    /// <summary>Cuts a name to 63 bytes, as PostgreSQL does.</summary>
    private static string Cut(string name)
    {
        while (Encoding.UTF8.GetByteCount(name) > 63)
            name = name[..^(char.IsLowSurrogate(name[^1]) ? 2 : 1)];
        return name;
    }
}
