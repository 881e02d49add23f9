using System.Text;

namespace Dcp.Server.Config.Hba;

/// <summary>
/// The words of a line of auth_hba_file or auth_ident_file. Spaces and commas separate them. Double quotes keep a word
/// together, and make a keyword an ordinary name; two stand for one quote. <c>#</c> begins a comment. Used once, by one
/// thread.
/// </summary>
internal sealed class HbaTokens(string line)
{
    private readonly StringBuilder _word = new();
    private int _position;

    /// <summary>The line ends within quotes.</summary>
    internal bool HasUnclosedQuote { get; private set; }

    internal bool AtEnd
    {
        get
        {
            while (_position < line.Length && char.IsWhiteSpace(line[_position]))
                _position++;
            return _position >= line.Length || line[_position] == '#';
        }
    }

    /// <summary>The rest of the line as written, including a comment.</summary>
    internal string Rest => line[_position..].Trim();

    /// <summary>The words of all lines of a file with names.</summary>
    internal static IEnumerable<(string Word, bool IsQuoted)> ReadAllWords(string text)
    {
        foreach (var line in text.Split('\n'))
        {
            for (HbaTokens tokens = new(line); !tokens.AtEnd; tokens.SkipComma())
            {
                if (tokens.TryReadWord(out var word, out var isQuoted))
                    yield return (word, isQuoted);
            }
        }
    }

    /// <summary>The next word; false at the end and at a comma.</summary>
    internal bool TryReadWord(out string word, out bool isQuoted)
    {
        word = "";
        isQuoted = false;
        if (AtEnd || line[_position] == ',')
            return false;
        _word.Clear();
        isQuoted = line[_position] == '"';
        var inQuotes = false;
        for (; _position < line.Length; _position++)
        {
            var c = line[_position];
            if (c == '"' && inQuotes && _position + 1 < line.Length && line[_position + 1] == '"')
            {
                _word.Append('"');
                _position++;
            }
            else if (c == '"')
            {
                inQuotes = !inQuotes;
            }
            else if (!inQuotes && (char.IsWhiteSpace(c) || c is ',' or '#'))
            {
                break;
            }
            else
            {
                _word.Append(c);
            }
        }

        HasUnclosedQuote |= inQuotes;
        word = _word.ToString();
        return true;
    }

    /// <summary>Skips a comma, if one is next.</summary>
    internal bool SkipComma()
    {
        if (AtEnd || line[_position] != ',')
            return false;
        _position++;
        return true;
    }
}
