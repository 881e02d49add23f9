using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.DataGeneration;

/// <summary>Generates values for a column in text format. A null result means NULL.</summary>
internal sealed class ColumnGenerator(TableColumn column, ValueBounds bounds, bool isUnique, Random random)
{
    private const int RowsPerNull = 20;
    private const int TwoYearsInSeconds = 2 * 365 * 86_400;

    private static readonly DateTime s_latestTime = new(2026, 1, 1, 0, 0, 0, DateTimeKind.Utc);

    /// <param name="row">The zero-based row number. A unique column gets a different value for each.</param>
    /// <exception cref="BadInputException">
    /// The type is not supported, or the unique values are exhausted.
    /// </exception>
    public string? Generate(long row)
    {
        // Applications and their triggers rely on a default as they would on NOT NULL.
        if (column is { IsNotNull: false, HasDefault: false } && !isUnique && random.Next(RowsPerNull) == 0)
            return null;
        if ((bounds.Choices ?? (column.EnumLabels.Count > 0 ? column.EnumLabels : null)) is { } choices)
        {
            if (!isUnique)
                return choices[random.Next(choices.Count)];
            return row < choices.Count ? choices[(int)row] : throw CreateExhaustedError();
        }

        return column.Type switch
        {
            "int2" => NextInteger(row, short.MaxValue),
            "int4" => NextInteger(row, int.MaxValue),
            "int8" => NextInteger(row, long.MaxValue),
            "numeric" or "float4" or "float8" or "money" => NextDecimal(row),
            "bool" => random.Next(2) == 0 ? "f" : "t",
            "text" or "varchar" or "bpchar" or "citext" or "name" => NextText(row),
            "uuid" => NextUuid(),
            "date" => NextTimestamp(row * 86_400).ToString("yyyy-MM-dd", CultureInfo.InvariantCulture),
            "timestamp" or "timestamptz" => NextTimestamp(row)
                .ToString("yyyy-MM-dd HH:mm:ss", CultureInfo.InvariantCulture),
            "time" or "timetz" => TimeSpan.FromSeconds(random.Next(86_400)).ToString("c", CultureInfo.InvariantCulture),
            "interval" => $"{random.Next(1, 10_000)} seconds",
            "json" or "jsonb" => NextJson(row),
            "bytea" => "\\x" + Convert.ToHexStringLower(NextBytes(random.Next(8, 64))),
            "inet" or "cidr" => $"10.{random.Next(256)}.{random.Next(256)}.{random.Next(256)}",
            "bit" or "varbit" => new string('0', Math.Max(column.TypeModifier, 1)),
            ['_', ..] => "{}",
            _ when !column.IsNotNull => null,
            _ => throw new BadInputException(
                $"cannot generate values of type {column.Type}; supply them with --set TABLE.{column.Name}=ONE|ANOTHER"
            ),
        };
    }

    private string NextInteger(long row, long max)
    {
        var from = (long)(bounds.Min ?? 1);
        var to = (long)Math.Min(bounds.Max ?? max, max);
        if (isUnique)
        {
            var next = (Int128)from + row;
            return next <= to ? next.ToString(CultureInfo.InvariantCulture) : throw CreateExhaustedError();
        }

        // Most columns hold small numbers.
        to = bounds.Max is null ? Math.Min(to, from + 999) : to;
        return random
            .NextInt64(from, Math.Min(Math.Max(to, from), long.MaxValue - 1) + 1)
            .ToString(CultureInfo.InvariantCulture);
    }

    private string NextDecimal(long row)
    {
        var scale = Math.Min(column.Scale, 6);
        var step = (decimal)Math.Pow(10, -scale);
        var from = bounds.Min ?? step;
        var typeMax = column.IntegerDigits is { } digits and < 9
            ? (decimal)Math.Pow(10, digits) - step
            : decimal.MaxValue;
        var to = Math.Min(bounds.Max ?? from + 1000, typeMax);
        var value = isUnique ? from + (row * step) : from + ((decimal)random.NextDouble() * Math.Max(to - from, 0));
        return isUnique && value > typeMax
            ? throw CreateExhaustedError()
            : decimal.Round(value, scale).ToString(CultureInfo.InvariantCulture);
    }

    /// <summary>Unique columns get the row number added, which survives truncation.</summary>
    private string NextText(long row)
    {
        var text = SampleText.ForColumn(column.Name, random);
        if (isUnique)
        {
            var suffix = row.ToString(CultureInfo.InvariantCulture);
            var atSignIndex = text.IndexOf('@', StringComparison.Ordinal);
            if (column.MaxLength < suffix.Length)
                throw CreateExhaustedError();
            if (column.MaxLength is { } maxLength && text.Length + suffix.Length + 1 > maxLength)
                return $"{suffix}{text}"[..maxLength].TrimEnd().PadRight(maxLength, 'x');
            return atSignIndex < 0 ? $"{text} {suffix}" : text.Insert(atSignIndex, $".{suffix}");
        }

        return column.MaxLength is { } length && text.Length > length ? text[..length] : text;
    }

    private string NextJson(long row) =>
        bounds.JsonType switch
        {
            "array" => $"[{row}]",
            "number" => $"{row}",
            "string" => $"\"{NextText(row)}\"",
            "boolean" => row % 2 == 0 ? "true" : "false",
            _ => $"{{\"number\": {row}, \"name\": \"{SampleText.ForColumn("", random)}\"}}",
        };

    private DateTime NextTimestamp(long row) =>
        !isUnique ? s_latestTime.AddSeconds(-random.Next(TwoYearsInSeconds))
        : row < s_latestTime.Ticks / TimeSpan.TicksPerSecond ? s_latestTime.AddSeconds(-row)
        : throw CreateExhaustedError();

    private string NextUuid()
    {
        var bytes = NextBytes(16);
        bytes[6] = (byte)((bytes[6] & 0x0f) | 0x40);
        bytes[8] = (byte)((bytes[8] & 0x3f) | 0x80);
        return new Guid(bytes, bigEndian: true).ToString();
    }

    private byte[] NextBytes(int count)
    {
        var bytes = new byte[count];
        random.NextBytes(bytes);
        return bytes;
    }

    private BadInputException CreateExhaustedError() =>
        new($"ran out of distinct values for unique column {column.Name}");
}
