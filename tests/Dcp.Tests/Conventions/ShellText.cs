using System.Text;

namespace Dcp.Tests.Conventions;

/// <summary>As much of a shell's grammar as samples need: words, quotes, and what ends a command.</summary>
internal static class ShellText
{
    /// <summary>The words of each command, without redirections.</summary>
    public static IEnumerable<List<string>> Commands(string text)
    {
        List<string> words = [];
        foreach (var token in Tokens(text.Replace("\\\n", " ", StringComparison.Ordinal)))
        {
            if (token is not null)
            {
                words.Add(token);
                continue;
            }

            if (words.Count > 0)
                yield return words;
            words = [];
        }
    }

    /// <summary>Words, and null where a command ends.</summary>
    private static IEnumerable<string?> Tokens(string text)
    {
        StringBuilder word = new();
        var isInWord = false;
        for (var i = 0; i <= text.Length; i++)
        {
            var next = i < text.Length ? text[i] : '\n';
            if (next is '\'' or '"')
            {
                var end = text.IndexOf(next, i + 1);
                word.Append(text, i + 1, end - i - 1);
                (isInWord, i) = (true, end);
                continue;
            }

            if (!char.IsWhiteSpace(next) && next is not ('&' or '|' or ';' or '(' or ')' or '>' or '<' or '#'))
            {
                word.Append(next);
                isInWord = true;
                continue;
            }

            if (next == '#' && isInWord)
            {
                word.Append(next);
                continue;
            }

            if (isInWord && next is not ('>' or '<'))
                yield return word.ToString();
            word.Clear();
            isInWord = false;
            if (next == '#')
                i = text.IndexOf('\n', i) is >= 0 and var lineEnd ? lineEnd : text.Length;
            else if (next is '>' or '<')
                i = FindRedirectionEnd(text, i);
            if (next is not ('>' or '<' or ' ' or '\t'))
                yield return null;
        }
    }

    /// <summary>The last character of a redirection, as <c>&gt;&gt; file</c> or <c>2&gt;&amp;1</c>.</summary>
    private static int FindRedirectionEnd(string text, int position)
    {
        while (position + 1 < text.Length && text[position + 1] is '>' or '<' or '&' or ' ')
            position++;
        while (
            position + 1 < text.Length
            && !char.IsWhiteSpace(text[position + 1])
            && text[position + 1] is not (';' or '|' or ')')
        )
            position++;
        return position;
    }
}
