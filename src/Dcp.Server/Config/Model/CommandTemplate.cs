using System.Text;

namespace Dcp.Server.Config;

/// <summary>
/// A program with its arguments, as written: blanks separate words, and double quotes group them (a doubled quote is a
/// literal one). No shell reads it. <c>%h</c>, <c>%p</c>, <c>%d</c> and <c>%u</c> stand for host, port, database and
/// user, and <c>%%</c> for a percent sign.
/// </summary>
internal static class CommandTemplate
{
    /// <summary>
    /// The names that may become part of a command. A client chooses its user, and with a wildcard entry its database.
    /// The program may pass the words to a shell, or use them as a path.
    /// </summary>
    internal const string NameRule = "ASCII letters, digits, _, -, . and @, with no leading - and no ..";

    /// <summary>
    /// Splits the command into words. Null if it is empty, or has an unclosed quote or an unknown placeholder.
    /// </summary>
    internal static List<string>? Split(string text)
    {
        List<string> words = [];
        StringBuilder word = new();
        var (inWord, inQuotes) = (false, false);
        for (var i = 0; i < text.Length; i++)
        {
            var c = text[i];
            if (!inQuotes && c is ' ' or '\t')
            {
                if (inWord)
                    words.Add(word.ToString());
                word.Clear();
                inWord = false;
                continue;
            }

            inWord = true;
            if (c != '"')
            {
                word.Append(c);
            }
            else if (inQuotes && i + 1 < text.Length && text[i + 1] == '"')
            {
                word.Append('"');
                i++;
            }
            else
            {
                inQuotes = !inQuotes;
            }
        }

        if (inWord)
            words.Add(word.ToString());
        return inQuotes || words.Count == 0 || !words.TrueForAll(HasValidPlaceholders) ? null : words;
    }

    /// <summary>Returns the words with placeholders expanded; null if a client has chosen an unsafe name.</summary>
    internal static List<string>? Expand(string command, Target target, DatabaseConfig entry, string user)
    {
        List<string> expanded = [];
        foreach (var word in Split(command)!)
        {
            StringBuilder text = new();
            for (var i = 0; i < word.Length; i++)
            {
                if (word[i] != '%')
                {
                    text.Append(word[i]);
                    continue;
                }

                var placeholder = word[++i];
                if (
                    (placeholder == 'u' && !IsSafeName(user))
                    || (
                        placeholder == 'd'
                        && entry.IsAutoCreated
                        && entry.DbName == entry.Name
                        && !IsSafeName(entry.Name)
                    )
                )
                    return null;
                text.Append(
                    placeholder switch
                    {
                        'h' => target.Host,
                        'p' => target.Port.ToString(System.Globalization.CultureInfo.InvariantCulture),
                        'd' => entry.DbName,
                        'u' => user,
                        _ => "%",
                    }
                );
            }

            expanded.Add(text.ToString());
        }

        return expanded;
    }

    private static bool HasValidPlaceholders(string word)
    {
        for (var i = word.IndexOf('%', StringComparison.Ordinal); i >= 0; i = word.IndexOf('%', i + 2))
        {
            if (i + 1 == word.Length || word[i + 1] is not ('h' or 'p' or 'd' or 'u' or '%'))
                return false;
            if (i + 2 == word.Length)
                break;
        }

        return true;
    }

    private static bool IsSafeName(string name) =>
        name.Length > 0
        && name[0] != '-'
        && !name.Contains("..", StringComparison.Ordinal)
        && name.All(c => char.IsAsciiLetterOrDigit(c) || c is '_' or '-' or '.' or '@');
}
