using System.Buffers;

namespace Dcp.Server.Config.Ini;

/// <summary>
/// Reads ini files in PgBouncer's dialect: sections that may be repeated, comments on lines of their own, <c>name =
/// value</c> to the end of the line, names in double quotes if needed, and <c>%include FILE</c> (relative to the
/// working directory; the present section continues in both directions). Every invalid line is reported, and reading
/// continues.
/// </summary>
/// <param name="problems">Receives the problems.</param>
/// <param name="refuse">Returns the reason why a section cannot be used, or null. Its lines are then skipped.</param>
internal sealed class IniReader(ProblemList problems, Func<string, string?> refuse)
{
    /// <summary>Limit of nested includes.</summary>
    public const int DeepestInclude = 10;

    /// <summary>Limit of files in total, because includes could multiply without a cycle.</summary>
    public const int MostFiles = 256;

    /// <summary>The characters that count as white space within a line.</summary>
    internal const string Blanks = " \t\r\f\v";

    private const string NameMarks = "_.-*";
    private const string Include = "%include";

    private static readonly SearchValues<char> NameChars = SearchValues.Create(
        "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789" + NameMarks
    );

    private readonly List<IniEntry> _entries = [];
    private readonly List<string> _files = [];
    private readonly List<(string, Position)> _sections = [];
    private readonly Stack<string> _open = new();
    private string? _section;
    private bool _skip;
    private bool _outsideReported;
    private HashSet<int> _broken = [];
    private long _bytesLeft = TextFile.LongestConfig;

    public IReadOnlyList<IniEntry> Entries => _entries;

    /// <summary>The usable sections with their positions, including empty ones.</summary>
    public IReadOnlyList<(string Name, Position At)> Sections => _sections;

    /// <summary>The files in the order of their first reading, with the names that were used.</summary>
    public IReadOnlyList<string> Files => _files;

    /// <summary>A second directory for relative includes, after the working directory; null for none.</summary>
    public string? AlsoIn { get; init; }

    public void ReadFile(string path) => ReadFile(path, null);

    public void ReadText(string text, string file)
    {
        var number = 0;
        ReadOnlySpan<char> span = text;
        foreach (var line in span.Split('\n'))
            ReadLine(span[line].Trim(Blanks), new Position(file, ++number));
    }

    private void ReadFile(string path, Position? includedAt)
    {
        var full = FullPath(path);
        if (WhyNot(path, full) is { } wrong)
        {
            problems.Error(includedAt ?? new Position(path, 0), wrong);
            return;
        }
        HashSet<int> broken = [];
        var text = TextFile.Read(path, TextFile.LongestConfig, out var at, out wrong!, broken);
        if (text is null)
        {
            // A missing include is reported at the line that names it, and a problem within it at its own line.
            var atInclude = includedAt is not null && at.Line == 0;
            problems.Error(atInclude ? includedAt!.Value : at, atInclude ? $"%include {path}: {wrong}" : wrong);
            return;
        }
        _bytesLeft -= text.Length;
        if (!_files.Contains(path))
            _files.Add(path);
        _open.Push(full);
        (broken, _broken) = (_broken, broken);
        ReadText(text, path);
        _broken = broken;
        _open.Pop();
    }

    private string? WhyNot(string path, string full)
    {
        if (_open.Contains(full))
            return $"%include {path}: circular include";
        if (_open.Count > DeepestInclude)
            return $"%include {path}: includes are nested more than {DeepestInclude} levels deep";
        if (_files.Count >= MostFiles)
            return $"%include {path}: more than {MostFiles} files";
        return _bytesLeft < 0
            ? $"%include {path}: more than {TextFile.LongestConfig >> 20} MB of configuration in total"
            : null;
    }

    private static string FullPath(string path)
    {
        try
        {
            return Path.GetFullPath(path);
        }
        catch (ArgumentException)
        {
            return path;
        }
    }

    private void ReadLine(ReadOnlySpan<char> line, Position at)
    {
        if (_broken.Contains(at.Line))
        {
            // A faulty comment has no effect, and a faulty entry only affects its own clients. Anything else changes
            // the meaning of later lines.
            if (line[0] is ';' or '#')
                problems.Warning(at, "this comment contains invalid UTF-8");
            else if (_section is Config.Sections.Databases && line[0] is not ('[' or '%'))
                problems.Fault(at, TextFile.NotUtf8);
            else
                problems.Error(at, "not a text file: invalid UTF-8");
            return;
        }
        while (!line.IsEmpty && line[0] is not (';' or '#'))
        {
            if (line[0] != '[')
            {
                ReadSetting(line, at);
                return;
            }
            var end = line.IndexOf(']');
            OpenSection(end < 0 ? null : line[1..end].ToString(), at);
            line = end < 0 ? [] : line[(end + 1)..].TrimStart(Blanks);
        }
    }

    private void OpenSection(string? name, Position at)
    {
        var wrong = name is null ? "section header has no closing ]" : refuse(name);
        _section = name;
        _skip = wrong is not null;
        if (wrong is not null)
            problems.Error(at, wrong);
        else
            _sections.Add((name!, at));
    }

    private void ReadSetting(ReadOnlySpan<char> line, Position at)
    {
        if (
            line.StartsWith(Include, StringComparison.Ordinal)
            && (line.Length == Include.Length || line[Include.Length] is ' ' or '\t')
        )
        {
            ReadInclude(line[Include.Length..].Trim(Blanks).ToString(), at);
            return;
        }
        if (_skip)
            return;
        if (_section is null)
        {
            if (!_outsideReported)
                problems.Error(at, "a setting must be inside a section, such as [pgbouncer]");
            _outsideReported = true;
            return;
        }
        if (ReadName(ref line, Config.Sections.HasTwoWords(_section), out var name) is { } wrong)
            problems.Error(at, wrong);
        else
            _entries.Add(new IniEntry(_section, name, line[1..].Trim(Blanks).ToString(), at));
    }

    private void ReadInclude(string path, Position at)
    {
        if (path.Length == 0)
            problems.Error(at, "%include requires a file name");
        else
            ReadFile(AlsoIn is { } other && !Path.Exists(path) ? Path.Combine(other, path) : path, at);
    }

    /// <summary>
    /// Removes the name from the line, which then begins with <c>=</c>. Returns the problem if there is one, without
    /// the line itself, which may be a secret.
    /// </summary>
    private static string? ReadName(ref ReadOnlySpan<char> line, bool twoWords, out string name)
    {
        name = "";
        if (line.IndexOf('=') < 0)
            return "expected name = value";
        var quoted = line[0] == '"';
        if (quoted && !QuotedText.TryRead(ref line, out name))
            return "the name has no closing double quote";
        if (!quoted)
        {
            var end = line.IndexOfAnyExcept(NameChars);
            name = line[..end].ToString();
            line = line[end..];
        }

        line = line.TrimStart(Blanks);
        if (twoWords && !quoted && !line.IsEmpty && line.IndexOfAnyExcept(NameChars) is var second and > 0)
        {
            // A name of two words, such as "node ha1 = ...".
            name = $"{name} {line[..second]}";
            line = line[second..].TrimStart(Blanks);
        }
        if (line.IsEmpty || line[0] != '=')
            return $"expected name = value; double-quote names with characters other than letters, digits and {NameMarks}";
        return name.Length == 0 ? "missing name before =" : null;
    }
}
