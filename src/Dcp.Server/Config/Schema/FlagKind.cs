namespace Dcp.Server.Config.Schema;

/// <summary>A word that needs no value, but may have that of a switch.</summary>
internal sealed class FlagKind(string word = "") : ValueKind<bool>
{
    private static readonly BooleanKind s_boolean = new();

    public override string Allowed => word.Length > 0 ? word : "no value, 0 or 1";

    public override bool TryParse(string text, out bool value)
    {
        value = true;
        if (word.Length > 0)
            return text == word;
        return text.Length == 0 || s_boolean.TryParse(text, out value);
    }
}
