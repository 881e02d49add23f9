using System.Globalization;

namespace Dcp.Server.Config.Schema;

/// <summary>A percentage, <c>10%</c> or <c>10</c>.</summary>
internal sealed class PercentKind : ValueKind<int>
{
    private static readonly IntegerKind s_integerKind = new(0, 100);

    public override string AllowedValues => "0% to 100%";

    public override bool TryParse(string text, out int value) =>
        s_integerKind.TryParse(text.EndsWith('%') ? text[..^1] : text, out value);
}

/// <summary>A part of a whole as a percentage, <c>0.1%</c> or <c>0.1</c>; kept as a number from 0 to 1.</summary>
internal sealed class FractionKind : ValueKind<double>
{
    public override string AllowedValues => "0% to 100%, such as 0.1%";

    public override bool TryParse(string text, out double value)
    {
        var isNumber = double.TryParse(
            text.EndsWith('%') ? text[..^1] : text,
            NumberStyles.AllowDecimalPoint,
            CultureInfo.InvariantCulture,
            out value
        );
        value /= 100;
        return isNumber && value is >= 0 and <= 1;
    }
}
