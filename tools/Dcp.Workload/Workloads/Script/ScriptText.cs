using Dcp.Terminal;

namespace Dcp.Workload.Workloads.Script;

/// <summary>A script's text and the current read position.</summary>
internal sealed class ScriptText(string file, string text)
{
    private int _counted;
    private int _line = 1;

    public string Text => text;

    public int At { get; set; }

    public bool IsAtEnd => At >= text.Length;

    public char Current => At < text.Length ? text[At] : '\0';

    public char Next => At + 1 < text.Length ? text[At + 1] : '\0';

    /// <summary>The line number of <see cref="At"/>, starting at 1. The position must only move forward.</summary>
    public int Line
    {
        get
        {
            var end = Math.Min(At, text.Length);
            _line += text.AsSpan(_counted, end - _counted).Count('\n');
            _counted = end;
            return _line;
        }
    }

    public static BadInputException Error(string file, int line, string message) => new($"{file}:{line}: {message}");

    public BadInputException Error(int line, string message) => Error(file, line, message);

    /// <summary>Skips whitespace and comments.</summary>
    public void SkipBlanks()
    {
        while (!IsAtEnd && (char.IsWhiteSpace(Current) || SkipComment()))
        {
            if (char.IsWhiteSpace(Current))
                At++;
        }
    }

    /// <summary>Skips a line comment or a (possibly nested) block comment, if one starts here.</summary>
    public bool SkipComment()
    {
        if (Current == '-' && Next == '-')
        {
            var end = text.IndexOf('\n', At);
            At = end < 0 ? text.Length : end;
            return true;
        }

        if (Current != '/' || Next != '*')
            return false;
        var line = Line;
        var depth = 0;
        do
        {
            if (IsAtEnd)
                throw Error(line, "unterminated /* comment");
            var change = (Current, Next) switch
            {
                ('/', '*') => 1,
                ('*', '/') => -1,
                _ => 0,
            };
            depth += change;
            At += change == 0 ? 1 : 2;
        } while (depth > 0);
        return true;
    }

    /// <summary>Consumes the rest of the line, including lines continued with a backslash.</summary>
    public string ReadLine()
    {
        var start = At;
        do
        {
            var end = text.IndexOf('\n', At);
            At = end < 0 ? text.Length : end + 1;
        } while (!IsAtEnd && text.AsSpan(start, At - start).TrimEnd("\r\n").EndsWith("\\"));

        // A lone backslash continues its line. If the next line is empty, the backslash itself is the command.
        var line = text[start..At]
            .Replace("\\\r\n", " ", StringComparison.Ordinal)
            .Replace("\\\n", " ", StringComparison.Ordinal)
            .Trim();
        return line.Length == 0 ? "\\" : line;
    }
}
