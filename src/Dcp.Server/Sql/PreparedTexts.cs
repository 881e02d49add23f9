using System.Text;

namespace Dcp.Server.Sql;

/// <summary>
/// The statements that a client has prepared by SQL (PREPARE), or that a server has. Immutable.
/// </summary>
internal sealed class PreparedTexts
{
    internal static readonly PreparedTexts Empty = new([]);

    /// <summary>In the order of their names.</summary>
    private readonly PreparedText[] _texts;
    private readonly Dictionary<string, PreparedText> _byName;

    private PreparedTexts(PreparedText[] texts) => (_texts, _byName) = (texts, texts.ToDictionary(text => text.Name));

    internal int Count => _texts.Length;

    internal IReadOnlyList<PreparedText> All => _texts;

    internal string? this[string name] => Find(name)?.Sql;

    internal static PreparedTexts Of(IEnumerable<PreparedText> texts) =>
        texts.DistinctBy(text => text.Name).OrderBy(text => text.Name, StringComparer.Ordinal).ToArray()
            is { Length: > 0 } all
            ? new(all)
            : Empty;

    internal PreparedText? Find(string name) => _byName.GetValueOrDefault(name);

    /// <summary>The combined effects of the statements. Any thread.</summary>
    internal StateEffects EffectsFor(SqlRules rules, KnownNames names, Func<TextFacts, StateEffects> effectsOf)
    {
        if (Count == 0)
            return StateEffects.None;

        if (_read is not { } read || !ReferenceEquals(read.Names, names) || read.Rules != rules)
        {
            // They may have been prepared by other rules.
            var all = StateEffects.None;
            foreach (var text in _texts.Select(one => one.Sql))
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

    /// <summary>A server with these statements has those of a client, and no others.</summary>
    internal bool Serves(PreparedTexts wanted)
    {
        for (var i = 0; i < _texts.Length && Count == wanted.Count; i++)
        {
            if (!_texts[i].Serves(wanted._texts[i]))
                return false;
        }

        return Count == wanted.Count;
    }

    /// <summary>The names of the statements that do not serve one of <paramref name="wanted"/>.</summary>
    internal IEnumerable<string> Unwanted(PreparedTexts wanted) =>
        from text in _texts
        where wanted.Find(text.Name) is not { } theirs || !text.Serves(theirs)
        select text.Name;
}
