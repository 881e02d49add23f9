using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The statements that a client has prepared by SQL (PREPARE), or that a server has: an immutable map from name to
/// text. Equal maps are replaced by one object when they are compared.
/// </summary>
internal sealed class PreparedTexts
{
    internal static readonly PreparedTexts Empty = new([]);

    private readonly SortedDictionary<string, string> _texts;

    private PreparedTexts(SortedDictionary<string, string> texts) => _texts = texts;

    internal int Count => _texts.Count;

    internal string? this[string name] => _texts.GetValueOrDefault(name);

    internal IEnumerable<KeyValuePair<string, string>> Items => _texts;

    /// <param name="listed">Names and texts from pg_prepared_statements. The text is the whole query that contained the
    /// PREPARE.</param>
    internal static PreparedTexts Of(IEnumerable<KeyValuePair<string, string>> listed)
    {
        SortedDictionary<string, string> texts = new(StringComparer.Ordinal);
        foreach (var (name, text) in listed)
            texts[name] = Find(text, name) ?? Quoted(text, name);
        return texts.Count == 0 ? Empty : new PreparedTexts(texts);
    }

    /// <summary>The combined effects of the statements. Any thread.</summary>
    internal StateEffects EffectsFor(SqlRules rules, KnownNames names, Func<TextFacts, StateEffects> effectsOf)
    {
        if (Count == 0)
            return StateEffects.None;

        if (_read is not { } read || !ReferenceEquals(read.Names, names) || read.Rules != rules)
        {
            // They may have been prepared by other rules.
            var all = StateEffects.None;
            foreach (var text in _texts.Values)
                all |= effectsOf(
                    TextFacts.Of(
                        Encoding.UTF8.GetBytes(text),
                        text.Contains("\\'", StringComparison.Ordinal) ? rules | SqlRules.Unsure : rules,
                        names
                    )
                );

            _read = read = new Reading(names, rules, all);
        }

        return read.Effects;
    }

    private Reading? _read;

    private sealed record Reading(KnownNames Names, SqlRules Rules, StateEffects Effects);

    internal bool Matches(PreparedTexts other) =>
        ReferenceEquals(this, other) || (Count == other.Count && AreAllIn(other));

    private bool AreAllIn(PreparedTexts other) => _texts.All(item => other[item.Key] == item.Value);

    internal PreparedTexts Without(Func<string, bool> which) => Of(_texts.Where(item => !which(item.Key)));

    /// <summary>
    /// The SQL that removes the statements that are missing or different in <paramref name="wanted"/>.
    /// </summary>
    internal string Removal(PreparedTexts wanted)
    {
        StringBuilder sql = new();
        foreach (var (name, text) in _texts)
        {
            if (wanted[name] != text)
                sql.Append("DEALLOCATE ").Append(Quote.Name(name)).Append(';');
        }

        return sql.ToString();
    }

    /// <summary>The PREPARE for a name in a query with several statements, or null.</summary>
    internal static string? Find(string sql, string name)
    {
        var bytes = Encoding.UTF8.GetBytes(sql);
        SqlReader reader = new(bytes);
        string? found = null;
        while (reader.Read())
        {
            if (reader.Kind == SqlTokenKind.Semicolon)
                continue;
            var start = reader.Start;
            var isIt = reader.Is("prepare"u8) && reader.Read() && reader.IsName && Cut(reader.Name) == name;
            reader.SkipStatement();
            // If one query prepares a name twice, with a DEALLOCATE in between, the last PREPARE counts.
            if (isIt)
                found = Encoding.UTF8.GetString(bytes.AsSpan(start..reader.Start)).Trim();
        }

        return found;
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
