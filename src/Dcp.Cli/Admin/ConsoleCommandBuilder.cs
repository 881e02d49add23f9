namespace Dcp.Cli.Admin;

/// <summary>Joins the words of a command line to a command for the console.</summary>
internal static class ConsoleCommandBuilder
{
    /// <summary>
    /// A single word is the complete command. With several words, the shell has removed the quotes, so words that need
    /// them for the console (<c>PAUSE 'my db'</c>) are quoted again.
    /// </summary>
    internal static string Join(IReadOnlyList<string> words) =>
        words.Count == 1 ? words[0] : string.Join(' ', words.Select(Quote));

    private static string Quote(string word) =>
        word.Length > 0 && word.AsSpan().IndexOfAny(" \t\";'") < 0
            ? word
            : $"\"{word.Replace("\"", "\"\"", StringComparison.Ordinal)}\"";
}
