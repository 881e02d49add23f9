using System.Globalization;

namespace Dcp.Workload.DataGeneration;

/// <summary>
/// Maps the values of an ordered type to numbers: dates to days, and timestamps and times to seconds. Timestamps are
/// in the session's time zone, in which the database also prints its constraints.
/// </summary>
/// <param name="Limits">The values that the type can store.</param>
/// <param name="Digits">The usual digits after the decimal point; negative for multiples of ten.</param>
/// <param name="MaxDigits">The digits that a narrow range may use.</param>
internal sealed record ValueScale(ScaleKind Kind, ValueRange Limits, int Digits = 0, int MaxDigits = 0)
{
    /// <summary>Keeps all arithmetic within a <see cref="decimal"/>.</summary>
    private const int MaxExponent = 20;

    private const int SecondsPerDay = 86_400;

    private static readonly string[] s_timestampFormats =
    [
        "yyyy-MM-dd",
        "yyyy-MM-dd HH:mm",
        "yyyy-MM-dd HH:mm:ss.FFFFFF",
    ];

    private static readonly string[] s_timeFormats = ["HH:mm", "HH:mm:ss.FFFFFF"];

    /// <summary>Null if the column's type has no ranges.</summary>
    public static ValueScale? For(TableColumn column)
    {
        var secondDigits = column.TypeModifier < 0 ? 6 : column.TypeModifier;
        var lastDay = DateOnly.MaxValue.DayNumber;
        var scale = Math.Clamp(column.Scale, -MaxExponent, MaxExponent);
        return column.Type switch
        {
            "int2" => new(ScaleKind.Integer, new(short.MinValue, short.MaxValue)),
            "int4" => new(ScaleKind.Integer, new(int.MinValue, int.MaxValue)),
            "int8" => new(ScaleKind.Integer, new(long.MinValue, long.MaxValue)),
            "numeric" when column.IntegerDigits is { } digits => new(
                ScaleKind.Decimal,
                Below(digits),
                Math.Min(scale, 6),
                scale
            ),
            "numeric" or "float8" => new(ScaleKind.Decimal, Below(MaxExponent), scale, MaxExponent),
            "float4" => new(ScaleKind.Real, Below(MaxExponent), scale, MaxExponent),
            "money" => new(ScaleKind.Decimal, Below(16), scale, scale),
            "date" => new(ScaleKind.Date, new(0, lastDay)),
            "timestamp" or "timestamptz" => new(
                ScaleKind.Timestamp,
                new(0, (lastDay + 1m) * SecondsPerDay, ExcludesMax: true),
                MaxDigits: secondDigits
            ),
            "time" or "timetz" => new(ScaleKind.Time, new(0, SecondsPerDay, ExcludesMax: true), 0, secondDigits),
            _ => null,
        };
    }

    /// <summary>A double holds the positive powers up to <see cref="MaxExponent"/>, but not 0.1.</summary>
    public static decimal PowerOfTen(int exponent) =>
        exponent < 0 ? new(1, 0, 0, isNegative: false, (byte)-exponent) : (decimal)Math.Pow(10, exponent);

    /// <summary>Null if the text is no ordinary value, such as <c>infinity</c> or <c>now</c>.</summary>
    public decimal? Parse(string text) =>
        Kind switch
        {
            ScaleKind.Date => ParseSeconds(text, s_timestampFormats) / SecondsPerDay,
            ScaleKind.Timestamp => ParseSeconds(text, s_timestampFormats),
            ScaleKind.Time => ParseSeconds(text, s_timeFormats),
            _ => ParseNumber(text),
        };

    public string Format(decimal value) =>
        Kind switch
        {
            ScaleKind.Date => FormatSeconds(decimal.Floor(value) * SecondsPerDay, s_timestampFormats[0]),
            ScaleKind.Timestamp => FormatSeconds(value, s_timestampFormats[^1]),
            ScaleKind.Time => FormatSeconds(value, s_timeFormats[^1]),
            _ => value.ToString(CultureInfo.InvariantCulture),
        };

    private static ValueRange Below(int exponent)
    {
        var limit = PowerOfTen(Math.Clamp(exponent, -MaxExponent, MaxExponent));
        return new(-limit, limit, ExcludesMin: true, ExcludesMax: true);
    }

    /// <summary>The database prints money as <c>$1,000.00</c>.</summary>
    private static decimal? ParseNumber(string text) =>
        decimal.TryParse(
            text.Replace("$", "", StringComparison.Ordinal),
            NumberStyles.Float | NumberStyles.AllowThousands,
            CultureInfo.InvariantCulture,
            out var number
        )
        && Math.Abs(number) <= PowerOfTen(MaxExponent)
            ? number
            : null;

    private static decimal? ParseSeconds(string text, string[] formats) =>
        DateTime.TryParseExact(
            text,
            formats,
            CultureInfo.InvariantCulture,
            DateTimeStyles.NoCurrentDateDefault,
            out var time
        )
            ? (decimal)time.Ticks / TimeSpan.TicksPerSecond
            : null;

    private static string FormatSeconds(decimal seconds, string format) =>
        new DateTime((long)(seconds * TimeSpan.TicksPerSecond), DateTimeKind.Unspecified).ToString(
            format,
            CultureInfo.InvariantCulture
        );
}

internal enum ScaleKind
{
    Integer,
    Decimal,

    /// <summary>A <c>real</c>, which the database rounds to about seven digits.</summary>
    Real,
    Date,
    Timestamp,
    Time,
}
