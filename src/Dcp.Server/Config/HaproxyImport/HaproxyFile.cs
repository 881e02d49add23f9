using System.Text;
using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config.HaproxyImport;

/// <summary>
/// Reads the sections of an haproxy.cfg. Spaces separate words; quotes and backslashes have HAProxy's meaning.
/// </summary>
internal static class HaproxyFile
{
    private static readonly string[] s_kinds =
    [
        "global",
        "defaults",
        "frontend",
        "backend",
        "listen",
        "peers",
        "resolvers",
        "userlist",
        "mailers",
        "program",
        "cache",
        "ring",
        "http-errors",
        "fcgi-app",
        "log-forward",
        "log-profile",
        "namespace_list",
        "crt-store",
        "traces",
        "acme",
        "healthcheck",
    ];

    /// <summary>The text is in HAProxy's format, not dcp's: its first section has no brackets.</summary>
    internal static bool IsHaproxyText(string text)
    {
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            if (SplitWords(line) is { Count: > 0 } words && words[0] is not [';' or '.', ..])
                return s_kinds.Contains(words[0]);
        }
        return false;
    }

    /// <summary>The file is in HAProxy's format. False if it cannot be read.</summary>
    internal static bool IsHaproxyFile(string path) =>
        TextFile.Read(path, TextFile.MaxConfigSize, out _, out _) is { } text && IsHaproxyText(text);

    internal static HaproxySections Read(string text)
    {
        HaproxySections sections = new();
        var number = 0;
        foreach (var line in text.AsSpan().EnumerateLines())
        {
            number++;
            var words = SplitWords(line);
            if (words.Count == 0)
                continue;
            if (s_kinds.Contains(words[0]))
                sections.Add(BeginSection(words, number, sections));
            else
                sections.Last?.Lines.Add(new HaproxyLine(number, words));
        }
        return sections;
    }

    /// <summary>
    /// Begins a section. Its defaults are the ones that it names (<c>from</c>), or else the last ones before it. A
    /// section of defaults only has those that it names.
    /// </summary>
    private static HaproxySection BeginSection(List<string> words, int number, HaproxySections before)
    {
        var from = words.IndexOf("from");
        var defaultsName = from > 0 && from + 1 < words.Count ? words[from + 1] : "";
        var defaults =
            defaultsName.Length > 0 ? before.LastDefaults(defaultsName)
            : words[0] == "defaults" ? null
            : before.LastDefaults();
        return new HaproxySection(words[0], words.Count > 1 && from != 1 ? words[1] : "", number, defaults)
        {
            DefaultsName = defaultsName,
        };
    }

    private static List<string> SplitWords(ReadOnlySpan<char> line)
    {
        List<string> words = [];
        StringBuilder word = new();
        var quote = '\0';
        var isWord = false;
        for (var i = 0; i < line.Length; i++)
        {
            var c = line[i];
            if (quote == '\0' && c == '#')
                break;
            if (c == '\\' && quote != '\'' && i + 1 < line.Length)
            {
                word.Append(line[++i]);
                isWord = true;
            }
            else if (c is '"' or '\'' && (quote == '\0' || quote == c))
            {
                quote = quote == '\0' ? c : '\0';
                isWord = true;
            }
            else if (quote == '\0' && char.IsWhiteSpace(c))
            {
                if (isWord)
                    words.Add(word.ToString());
                word.Clear();
                isWord = false;
            }
            else
            {
                word.Append(c);
                isWord = true;
            }
        }
        if (isWord)
            words.Add(word.ToString());
        return words;
    }
}
