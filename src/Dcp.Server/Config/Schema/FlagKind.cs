namespace Dcp.Server.Config.Schema;

/// <summary>A flag with an optional Boolean value, or one whose value must be a given word.</summary>
internal sealed class FlagKind(string requiredWord = "") : ValueKind<bool>
{
    private static readonly BooleanKind s_booleanKind = new();

    public override string AllowedValues => requiredWord.Length > 0 ? requiredWord : "no value, 0 or 1";

    public override bool TryParse(string text, out bool value)
    {
        value = true;
        if (requiredWord.Length > 0)
            return text == requiredWord;
        return text.Length == 0 || s_booleanKind.TryParse(text, out value);
    }
}
