namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Variable names follow pgbench's rules: letters (including non-ASCII), digits and underscores, not starting with a
/// digit.
/// </summary>
internal static class VariableName
{
    /// <returns>The name at that position; empty if there is none.</returns>
    public static string ReadAt(string text, int start)
    {
        var end = start;
        while (end < text.Length && IsNameChar(text[end]) && !(end == start && char.IsAsciiDigit(text[end])))
            end++;
        return start < text.Length ? text[start..end] : "";
    }

    public static bool IsValid(string name) => name.Length > 0 && ReadAt(name, 0).Length == name.Length;

    private static bool IsNameChar(char c) => char.IsAsciiLetterOrDigit(c) || c == '_' || c > 127;
}
