namespace Dcp.Server.Config.Schema;

/// <summary>
/// A whole number. As in PgBouncer (C's strtol), <c>0x1F</c> is hexadecimal and <c>017</c> octal; printed as a decimal.
/// </summary>
/// <param name="allowed">Describes the allowed numbers; null to describe the bounds.</param>
internal sealed class IntegerKind(int min, int max, string? allowed = null) : ValueKind<int>
{
    public override string AllowedValues =>
        allowed ?? (max == int.MaxValue ? $"an integer of at least {min}" : $"{min} to {max}");

    public override bool TryParse(string text, out int value) =>
        TryParseCStyle(text, out value) && value >= min && value <= max;

    internal static bool TryParseCStyle(string text, out int value)
    {
        ReadOnlySpan<char> digits = text;
        value = 0;
        var isNegative = digits.StartsWith('-');
        if (isNegative || digits.StartsWith('+'))
            digits = digits[1..];
        var radix =
            digits is ['0', 'x' or 'X', ..] ? 16
            : digits is ['0', _, ..] ? 8
            : 10;
        if (radix == 16)
            digits = digits[2..];
        long magnitude = 0;
        foreach (var c in digits)
        {
            var digit = char.IsAsciiHexDigit(c) ? Convert.ToInt32(c.ToString(), 16) : radix;
            if (digit >= radix)
                return false;
            magnitude = magnitude * radix + digit;
            if (magnitude > int.MaxValue)
                return false;
        }
        value = (int)(isNegative ? -magnitude : magnitude);
        return digits.Length > 0;
    }
}

/// <summary>A number, or <c>auto</c> to let dcp choose it (<see cref="PoolerSettings.Auto"/>).</summary>
internal sealed class AutoIntegerKind(IntegerKind integerKind) : ValueKind<int>
{
    public override string AllowedValues => $"auto or {integerKind.AllowedValues}";

    public override bool TryParse(string text, out int value)
    {
        value = PoolerSettings.Auto;
        return text.Equals("auto", StringComparison.OrdinalIgnoreCase) || integerKind.TryParse(text, out value);
    }

    public override string Format(int value) => value == PoolerSettings.Auto ? "auto" : $"{value}";
}
