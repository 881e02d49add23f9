using System.Text.RegularExpressions;

namespace Dcp.Workload.Results;

/// <summary>
/// Makes a statement's text safe to store and share. The database replaces the constants of queries, but keeps utility
/// commands, such as one that sets a password, as they were written.
/// </summary>
internal static partial class StatementText
{
    private const int MaxLength = 600;

    /// <summary>Keeps a query up to its first string constant, and only the first word of a utility command.</summary>
    public static string Redact(string sql)
    {
        var text = string.Join(
            ' ',
            LeadingComments().Replace(sql, "").Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries)
        );
        var length = Math.Min(SafePrefix().Match(text).Length, MaxLength);
        return length == text.Length ? text : $"{text[..length].TrimEnd()} …";
    }

    [GeneratedRegex(@"^(\s|--.*|/\*(?s:.*?)\*/)+")]
    private static partial Regex LeadingComments();

    // '_' is CockroachDB's placeholder for a string.
    [GeneratedRegex(
        @"^[( ]*(select|insert|update|delete|merge|upsert|with|values|table|begin|start|commit|end|rollback|savepoint"
            + @"|release)\b([^'$]|'_'|\$[0-9])*|^[a-z]*",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SafePrefix();
}
