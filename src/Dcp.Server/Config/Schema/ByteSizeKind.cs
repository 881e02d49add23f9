using System.Globalization;

namespace Dcp.Server.Config.Schema;

/// <summary>A size in bytes, or with the unit kB, MB or GB (powers of 1024). Printed in bytes.</summary>
internal sealed class ByteSizeKind(int min) : ValueKind<int>
{
    public override string AllowedValues => $"{min} to {int.MaxValue} bytes, or a number with kB, MB or GB";

    public override bool TryParse(string text, out int value)
    {
        var numberEnd = text.AsSpan().LastIndexOfAnyInRange('0', '9') + 1;
        var unitShift = text.AsSpan(numberEnd).Trim().ToString().ToUpperInvariant() switch
        {
            "" or "B" => 0,
            "KB" => 10,
            "MB" => 20,
            "GB" => 30,
            _ => -1,
        };
        // PgBouncer's max_packet_size may be up to 4 GB, but no message is longer than 2 GB.
        if (
            uint.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var unsignedValue)
            && unsignedValue > int.MaxValue
        )
        {
            value = int.MaxValue;
            return true;
        }

        // Hexadecimal numbers may end with letters that are also units, so they cannot have a unit.
        var isPlainNumber = IntegerKind.TryParseCStyle(text, out value);
        if (
            isPlainNumber
            || unitShift < 0
            || !int.TryParse(text.AsSpan(0, numberEnd), NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        )
            return isPlainNumber && value >= min;
        var bytes = (long)number << unitShift;
        value = (int)Math.Min(bytes, int.MaxValue);
        return bytes <= int.MaxValue && value >= min;
    }
}
