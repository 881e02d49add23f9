namespace Dcp.Server.Config.Schema;

/// <summary>A percentage, <c>10%</c> or <c>10</c>.</summary>
internal sealed class PercentKind : ValueKind<int>
{
    private static readonly IntegerKind s_integerKind = new(0, 100);

    public override string AllowedValues => "0% to 100%";

    public override bool TryParse(string text, out int value) =>
        s_integerKind.TryParse(text.EndsWith('%') ? text[..^1] : text, out value);
}
