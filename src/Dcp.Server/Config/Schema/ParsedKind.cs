namespace Dcp.Server.Config.Schema;

/// <summary>A value that a given function parses.</summary>
/// <param name="parse">Returns null if the text is not allowed.</param>
internal class ParsedKind<T>(string allowed, Func<string, T?> parse) : ValueKind<T>
{
    public override string AllowedValues => allowed;

    public override bool TryParse(string text, out T value)
    {
        var parsed = parse(text);
        value = parsed!;
        return parsed is not null;
    }
}

/// <summary>Text taken as it stands.</summary>
internal sealed class TextKind(string allowed) : ParsedKind<string?>(allowed, text => text);
