using Dcp.Server.Config.Ini;

namespace Dcp.Server.Config;

/// <summary>
/// Removes parts that do not belong to a value: a comment after it, which other programs allow in ini files, and quotes
/// around it. PgBouncer's dialect has neither, and would read them as part of a name.
/// </summary>
internal static class ValueSanitizer
{
    internal const string CommentError = "a comment must be on its own line";

    /// <summary>Words that begin a comment in some language.</summary>
    private static readonly string[] s_commentMarkers = [";", "#", "//", "--"];

    /// <summary>
    /// The entry as it was probably meant. Entries in which a semicolon or a quote may have a meaning stay unchanged:
    /// SQL, messages, secrets, and pairs, which have quotes of their own.
    /// </summary>
    internal static IniEntry Sanitize(IniEntry entry, ProblemList problems)
    {
        if (IsFreeText(entry))
            return entry;
        var value = entry.Value;
        if (FindComment(value) is { } commentStart)
        {
            problems.ErrorIfStrict(entry.At, $"{entry.Name}: {CommentError}");
            value = value[..commentStart].TrimEnd();
        }

        if (value is [('"' or '\'') and var quote, .., var last] && quote == last && value.Count(quote) == 2)
        {
            problems.ErrorIfStrict(entry.At, $"{entry.Name}: remove the quotes around the value");
            value = value[1..^1];
        }

        return value.Length == entry.Value.Length ? entry : entry with { Value = value };
    }

    /// <summary>The beginning of a comment after a value, outside quotes; null if there is none.</summary>
    internal static int? FindComment(string value)
    {
        var quote = '\0';
        for (var i = 0; i < value.Length; i++)
        {
            if (quote != '\0' || value[i] is '"' or '\'')
                quote =
                    quote == '\0' ? value[i]
                    : quote == value[i] ? '\0'
                    : quote;
            else if ((i == 0 || value[i - 1] is ' ' or '\t') && BeginsComment(value.AsSpan(i)))
                return i;
        }

        return null;
    }

    private static bool BeginsComment(ReadOnlySpan<char> rest)
    {
        foreach (var marker in s_commentMarkers)
        {
            if (!rest.StartsWith(marker, StringComparison.Ordinal))
                continue;
            // "#1" is a comment, but "--" and "//" also begin options and paths.
            if (marker.Length == 1 || rest.Length == marker.Length || rest[marker.Length] == ' ')
                return true;
        }

        return false;
    }

    private static bool IsFreeText(IniEntry entry) =>
        entry.Section switch
        {
            Sections.Databases or Sections.Users or Sections.Peers => true,
            Sections.Cluster => entry.Name.StartsWith("fence ", StringComparison.Ordinal),
            Sections.Web => entry.Name.Contains(' '),
            Sections.Metrics => entry.Name.StartsWith("header ", StringComparison.Ordinal),
            Sections.Pooler => entry.Name is "auth_ldap_options" or "login_notify_message"
                || entry.Name.EndsWith("_query", StringComparison.Ordinal),
            _ => false,
        };
}
