namespace Dcp.Server.Admin;

/// <summary>A parsed <c>SET TARGET owner/name STATE|WEIGHT value</c>, which is HAProxy's <c>set server</c>.</summary>
/// <param name="Owner">The frontend or database.</param>
/// <param name="TargetName">The target within it.</param>
/// <param name="Property">STATE or WEIGHT, in capitals.</param>
internal sealed record ParsedTargetCommand(string Owner, string TargetName, string Property, string Value)
{
    /// <summary>The first words of the command. No setting has this name.</summary>
    private const string Prefix = "SET TARGET";

    /// <summary>
    /// Null if the text is another command or invalid; <paramref name="isSetTarget"/> is true in the second case.
    /// </summary>
    internal static ParsedTargetCommand? Parse(string query, out bool isSetTarget)
    {
        var words = query.Trim().TrimEnd(';').Split((char[]?)null, StringSplitOptions.RemoveEmptyEntries);
        isSetTarget =
            words.Length > 2
            && $"{words[0]} {words[1]}".Equals(Prefix, StringComparison.OrdinalIgnoreCase)
            && words[2][0] != '='
            && words.Length != 4;
        if (!isSetTarget || words.Length != 5)
            return null;
        var qualifiedName = words[2].Trim('"');
        var slashIndex = qualifiedName.IndexOf('/', StringComparison.Ordinal);
        var property = words[3].ToUpperInvariant();
        return slashIndex > 0 && property is "STATE" or "WEIGHT"
            ? new ParsedTargetCommand(
                qualifiedName[..slashIndex],
                qualifiedName[(slashIndex + 1)..],
                property,
                words[4].Trim('\'', '"')
            )
            : null;
    }
}
