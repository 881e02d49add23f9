using System.Text;
using Dcp.Wire;

namespace Dcp.Server.Sql;

/// <summary>A statement that was prepared by SQL (PREPARE).</summary>
/// <param name="ScopeSettings">The session's settings at that time, as far as they affect its meaning.</param>
/// <param name="PreparedAt">The <see cref="LogicalClock"/> at that time.</param>
/// <param name="IsPortable">Preparing it again with these settings gives it the same meaning.</param>
internal sealed record SqlPreparedStatement(
    string Name,
    string Sql,
    KeyValuePair<string, string>[] ScopeSettings,
    long PreparedAt,
    bool IsPortable
)
{
    /// <summary>
    /// The reason why the last server could not prepare the statement again, such as a missing table.
    /// </summary>
    internal ErrorFields? PrepareError { get; set; }

    /// <param name="listedSql">The text from pg_prepared_statements, which is the whole query that contained the
    /// PREPARE.</param>
    /// <param name="uncertainDependencies">The parts that the database may have read with other settings.</param>
    internal static SqlPreparedStatement Create(
        string name,
        string listedSql,
        KeyValuePair<string, string>[] scope,
        ParseDependencies uncertainDependencies = ParseDependencies.None
    )
    {
        var sql = ExtractPrepare(listedSql, name) ?? QuoteName(listedSql, name);
        var dependencies =
            ParseDependencies.Names | ParseDependencyScan.Find(Encoding.UTF8.GetBytes(sql), LexerRules.Standard);
        var isPortable = (dependencies & (ParseDependencies.Clock | uncertainDependencies)) == 0;
        return new(name, sql, scope, LogicalClock.Next(), isPortable);
    }

    /// <summary>The settings that belong to a <see cref="ScopeSettings"/>.</summary>
    internal static readonly string[] ScopeSettingNames =
    [
        SettingNames.SearchPath,
        .. SettingNames.NullSettings,
        .. SettingNames.LiteralSettings,
    ];

    internal static bool IsScopeSetting(string setting) =>
        ScopeSettingNames.Contains(setting, StringComparer.OrdinalIgnoreCase);

    /// <summary>This statement of a server can stand in for a client's.</summary>
    internal bool CanServe(SqlPreparedStatement requested) =>
        ReferenceEquals(this, requested)
        || (
            IsPortable
            && PreparedAt >= requested.PreparedAt
            && Name == requested.Name
            && Sql == requested.Sql
            && HasScope(requested.ScopeSettings)
        );

    /// <summary>The PREPARE for a name in a query with several statements, or null.</summary>
    internal static string? ExtractPrepare(string sql, string name)
    {
        var (prepares, statementCount) = FindPrepares(sql, name);

        // A query with nothing else stays as it is, for pg_prepared_statements. If one prepares a name twice, with a
        // DEALLOCATE in between, the last PREPARE counts.
        return prepares.Count == 1 && statementCount == 1 ? sql : prepares.LastOrDefault();
    }

    /// <summary>
    /// The query prepares this name more than once. If it fails, it is unknown which PREPARE took effect.
    /// </summary>
    internal static bool PreparesTwice(string sql, string name) => FindPrepares(sql, name).Found.Count > 1;

    internal bool HasScope(KeyValuePair<string, string>[] other)
    {
        foreach (var (name, value) in other)
        {
            if (
                !Array.Exists(ScopeSettings, setting =>
                    SettingNames.AreEqual(setting.Key, name) && setting.Value == value
                )
            )
                return false;
        }

        return ScopeSettings.Length == other.Length;
    }

    /// <summary>Each PREPARE of a name in a query, and the number of all its statements.</summary>
    private static (List<string> Found, int Count) FindPrepares(string sql, string name)
    {
        var bytes = Encoding.UTF8.GetBytes(sql);
        SqlLexer lexer = new(bytes);
        List<string> prepares = [];
        var statementCount = 0;
        while (lexer.Read())
        {
            if (lexer.Kind == SqlTokenKind.Semicolon)
                continue;
            var start = lexer.TokenStart;
            var isMatch = lexer.Is("prepare"u8) && lexer.Read() && lexer.IsName && TruncateName(lexer.Name) == name;
            lexer.SkipStatement();
            statementCount++;
            if (isMatch)
                prepares.Add(Encoding.UTF8.GetString(bytes.AsSpan(start..lexer.TokenStart)).Trim());
        }

        return (prepares, statementCount);
    }

    /// <summary>
    /// Puts the name in quotes again if it needs them. CockroachDB rewrites a PREPARE without quotes, which could not
    /// run again, or would prepare another name.
    /// </summary>
    private static string QuoteName(string text, string name)
    {
        var prefix = $"PREPARE {name}";
        return
            text.StartsWith(prefix, StringComparison.Ordinal)
            && text.Length > prefix.Length
            && text[prefix.Length] == ' '
            ? $"PREPARE {Quote.Identifier(name)}{text[prefix.Length..]}"
            : text;
    }

    /// <summary>Cuts a name to 63 bytes, as PostgreSQL does.</summary>
    private static string TruncateName(string name)
    {
        while (Encoding.UTF8.GetByteCount(name) > 63)
            name = name[..^(char.IsLowSurrogate(name[^1]) ? 2 : 1)];
        return name;
    }
}
