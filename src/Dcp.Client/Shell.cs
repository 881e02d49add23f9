namespace Dcp.Client;

/// <summary>Writes the words of a command for a POSIX shell, in a script or for a person to paste.</summary>
public static class Shell
{
    public static string Quote(string word) => $"'{word.Replace("'", "'\\''", StringComparison.Ordinal)}'";

    public static string QuoteIfNeeded(string word) =>
        word.Length > 0 && word.All(c => char.IsAsciiLetterOrDigit(c) || "-_./:=,@+%".Contains(c)) ? word : Quote(word);
}
