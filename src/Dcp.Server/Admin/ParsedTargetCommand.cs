using Dcp.Server.Config.Ini;

namespace Dcp.Server.Admin;

/// <summary>A parsed <c>SET TARGET owner/name STATE|WEIGHT value</c>, which is HAProxy's <c>set server</c>.</summary>
/// <param name="Owner">The frontend or database.</param>
/// <param name="TargetName">The target within it.</param>
/// <param name="Property">STATE or WEIGHT, in capitals.</param>
internal sealed record ParsedTargetCommand(string Owner, string TargetName, string Property, string Value)
{
    /// <summary>The first words of the command. No setting has this name.</summary>
    private const string Prefix = "SET TARGET";

    /// <summary>
    /// Null if the text is another command or invalid; <paramref name="isSetTarget"/> is true in the second case.
    /// </summary>
    internal static ParsedTargetCommand? Parse(string query, out bool isSetTarget)
    {
        var words = SplitWords(query.AsSpan().Trim().TrimEnd(';'));
        isSetTarget =
            words.Count > 2
            && $"{words[0]} {words[1]}".Equals(Prefix, StringComparison.OrdinalIgnoreCase)
            && words[2][0] != '='
            && words.Count != 4;
        if (!isSetTarget || words.Count != 5)
            return null;
        var (owner, name) = SplitName(words[2]);
        var property = words[3].ToUpperInvariant();
        return owner.Length > 0 && property is "STATE" or "WEIGHT"
            ? new ParsedTargetCommand(owner, name, property, words[4].Trim('\'', '"'))
            : null;
    }

    /// <summary>Splits at white space outside double quotes.</summary>
    private static List<string> SplitWords(ReadOnlySpan<char> text)
    {
        List<string> words = [];
        var (start, isQuoted) = (0, false);
        for (var i = 0; i <= text.Length; i++)
        {
            isQuoted ^= i < text.Length && text[i] == '"';
            if (i < text.Length && (isQuoted || !char.IsWhiteSpace(text[i])))
                continue;
            if (i > start)
                words.Add(text[start..i].ToString());
            start = i + 1;
        }

        return words;
    }

    /// <summary>Each part may be in quotes, or both together. The owner is empty without a slash.</summary>
    private static (string Owner, string Name) SplitName(ReadOnlySpan<char> word)
    {
        var rest = word;
        if (word[0] == '"' && QuotedText.TryRead(ref rest, out var quoted))
        {
            if (rest is ['/', .. var name])
                return (quoted, Unquote(name));
            word = rest.IsEmpty ? quoted : "";
        }

        return word.IndexOf('/') is > 0 and var slash
            ? (word[..slash].ToString(), Unquote(word[(slash + 1)..]))
            : ("", "");
    }

    private static string Unquote(ReadOnlySpan<char> name)
    {
        var rest = name;
        return name is ['"', ..] && QuotedText.TryRead(ref rest, out var text) && rest.IsEmpty ? text : name.ToString();
    }
}
