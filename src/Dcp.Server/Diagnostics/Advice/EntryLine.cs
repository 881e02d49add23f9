using Dcp.Server.Config;
using Dcp.Server.Config.Ini;
using Dcp.Server.Config.Schema;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// Writes a complete line of [databases]: an entry's own keys, or those of its wildcard, with new values.
/// </summary>
internal static class EntryLine
{
    /// <summary>
    /// Stands for keys that the reader may not see. A line that still has it is rejected, and changes nothing.
    /// </summary>
    private const string HiddenKeys = "...";

    /// <param name="isAdmin">The reader may see SQL and commands, which can contain secrets. No reader sees
    /// passwords.</param>
    internal static string Format(DatabaseConfig entry, IEnumerable<(string Key, string Value)> changes, bool isAdmin)
    {
        OrderedDictionary<string, string> pairs = [];
        foreach (var (key, value) in PairReader.Read(entry.TextAsWritten, out _))
            pairs[key] = value;

        // A name such as app_ro or tenant.app implies these only while it has no entry of its own.
        if (entry.DbName != entry.Name)
            pairs["dbname"] = entry.DbName;
        if (entry is { VirtualClusterName: not null, StartupOptions: { } options })
            pairs["options"] = options;

        foreach (var (key, value) in changes)
        {
            pairs.Remove(key);
            pairs.Add(key, value);
        }

        var words = pairs.Select(pair =>
            IsHidden(pair.Key, isAdmin) ? HiddenKeys : $"{pair.Key}={QuoteValue(pair.Value)}"
        );
        return $"{QuoteName(entry.Name)} = {string.Join(' ', words.Distinct())}";
    }

    /// <summary>The name for the configuration and for the console.</summary>
    internal static string QuoteName(string name) =>
        name.All(letter => char.IsAsciiLetterOrDigit(letter) || letter == '_')
            ? name
            : Quote.Identifier(Printable.Sanitize(name));

    private static bool IsHidden(string key, bool isAdmin) =>
        key.EndsWith("password", StringComparison.Ordinal)
        || (
            !isAdmin
            && (
                NameSuggester.IsSecretKey(key)
                || key is "connect_query" or "auth_query" or "check_query" or "check" or "options"
            )
        );

    private static string QuoteValue(string value) =>
        value.All(letter => char.IsAsciiLetterOrDigit(letter) || "_.,:/*-".Contains(letter))
            ? value
            : $"'{Printable.Sanitize(value).Replace("'", "''", StringComparison.Ordinal)}'";
}
