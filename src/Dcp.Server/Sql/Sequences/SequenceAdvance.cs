using System.Text.RegularExpressions;

namespace Dcp.Server.Sql;

/// <summary>A call of nextval or setval.</summary>
/// <param name="Key">The key of the sequence's name; <see cref="NameKey.AnyName"/> if it is computed.</param>
/// <param name="Name">Null unless the name is simple enough to be sure of.</param>
internal sealed partial record SequenceAdvance(ulong Key, bool IsSetval = false, RelationName? Name = null)
{
    internal static readonly SequenceAdvance Any = new(NameKey.AnyName);

    /// <summary>Lists the calls in a text, also within its strings.</summary>
    internal static SequenceAdvance[] FindAll(string text) =>
        [
            .. from call in CallPattern().Matches(text)
            let name = call.Groups["name"]
            select new SequenceAdvance(
                name.Success ? NameKey.From(name.Value) : NameKey.AnyName,
                call.Groups["set"].Success,
                ParseName(call.Groups["argument"].Value)
            ),
        ];

    private static RelationName? ParseName(string text) =>
        Array.ConvertAll(text.Split('.'), ParseIdentifier) switch
        {
            [{ } name] => new(null, name),
            [{ } schema, { } name] => new(schema, name),
            _ => null,
        };

    private static string? ParseIdentifier(string text)
    {
        var name = text is ['"', .. var quoted, '"'] ? quoted : text.ToLowerInvariant();
        return name.Length > 0 && text.All(char.IsAscii) && !name.Contains('"') ? name : null;
    }

    [GeneratedRegex(
        """\b(?:next|(?<set>set))val\b(?:\s*\(\s*'+(?<argument>(?:[\w"]+\.)*"?(?<name>\w+)"?)'+(?:::+\w+)*\s*[,)])?""",
        RegexOptions.IgnoreCase | RegexOptions.CultureInvariant
    )]
    private static partial Regex CallPattern();
}
