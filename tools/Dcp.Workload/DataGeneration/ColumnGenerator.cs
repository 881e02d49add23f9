using System.Globalization;
using Dcp.Terminal;

namespace Dcp.Workload.DataGeneration;

/// <summary>Generates values for a column in text format. A null result means NULL.</summary>
internal sealed class ColumnGenerator
{
    private const int RowsPerNull = 20;

    private readonly TableColumn _column;
    private readonly ValueBounds _bounds;
    private readonly bool _isUnique;
    private readonly Random _random;
    private readonly IReadOnlyList<string>? _choices;
    private readonly ValueGrid[]? _grids;

    /// <param name="uniqueRows">For a unique column, the number of rows; otherwise null.</param>
    public ColumnGenerator(TableColumn column, ValueBounds bounds, long? uniqueRows, Random random)
    {
        _column = column;
        _bounds = bounds;
        _isUnique = uniqueRows is not null;
        _random = random;
        if ((bounds.Choices ?? (column.EnumLabels.Count > 0 ? column.EnumLabels : null)) is { } choices)
            _choices = _isUnique ? [.. choices.Distinct()] : choices;
        else if (ValueScale.For(column) is { } scale)
            _grids = ValueGrid.CreateAll(scale, bounds, uniqueRows);
        ValueCount = _choices?.Count ?? _grids?.Sum(grid => grid.Count);
    }

    /// <summary>The number of values in the list or the ranges; null if there is neither.</summary>
    public decimal? ValueCount { get; }

    /// <summary>The first and the last value of each range.</summary>
    public IEnumerable<string> GetRangeEnds() =>
        (_grids ?? []).SelectMany(grid => (string[])[grid.GetValue(0), grid.GetValue(grid.Count - 1)]);

    /// <param name="row">The zero-based row number. A unique column gets a different value for each.</param>
    /// <exception cref="BadInputException">
    /// The type is not supported, or the unique values are exhausted.
    /// </exception>
    public string? Generate(long row)
    {
        // Applications and their triggers rely on a default as they would on NOT NULL.
        var allowsNull = _column is { IsNotNull: false, HasDefault: false } && !_isUnique && !_bounds.IsRequested;
        if (allowsNull && _random.Next(RowsPerNull) == 0)
            return null;
        if (ValueCount == 0)
            return _column.IsNotNull
                ? throw new BadInputException($"found no value that the checks of column {_column.Name} allow")
                : null;
        if (_isUnique && row >= ValueCount)
            throw CreateExhaustedError();
        if (_choices is not null)
            return _choices[_isUnique ? (int)row : _random.Next(_choices.Count)];
        if (_grids is not null)
            return NextInRange(_grids, row);

        return _column.Type switch
        {
            "bool" => _random.Next(2) == 0 ? "f" : "t",
            "text" or "varchar" or "bpchar" or "citext" or "name" => NextText(row),
            "uuid" => NextUuid(),
            "interval" => $"{_random.Next(1, 10_000)} seconds",
            "json" or "jsonb" => NextJson(row),
            "bytea" => "\\x" + Convert.ToHexStringLower(NextBytes(_random.Next(8, 64))),
            "inet" or "cidr" => $"10.{_random.Next(256)}.{_random.Next(256)}.{_random.Next(256)}",
            "bit" or "varbit" => new string('0', Math.Max(_column.TypeModifier, 1)),
            ['_', ..] => "{}",
            _ when !_column.IsNotNull => null,
            _ => throw new BadInputException(
                $"cannot generate values of type {_column.Type}; supply them with --set TABLE.{_column.Name}=ONE|ANOTHER"
            ),
        };
    }

    private string NextInRange(ValueGrid[] grids, decimal row)
    {
        if (!_isUnique)
            return (grids is [var only] ? only : grids[_random.Next(grids.Length)]).Draw(_random);
        var index = 0;
        for (; row >= grids[index].Count; index++)
            row -= grids[index].Count;
        return grids[index].GetValue(row);
    }

    /// <summary>Unique columns get the row number added, which survives truncation.</summary>
    private string NextText(long row)
    {
        var text = SampleText.ForColumn(_column.Name, _random);
        if (_isUnique)
        {
            var suffix = row.ToString(CultureInfo.InvariantCulture);
            var atSignIndex = text.IndexOf('@', StringComparison.Ordinal);
            if (_column.MaxLength < suffix.Length)
                throw CreateExhaustedError();
            if (_column.MaxLength is { } maxLength && text.Length + suffix.Length + 1 > maxLength)
                return $"{suffix}{text}"[..maxLength].TrimEnd().PadRight(maxLength, 'x');
            return atSignIndex < 0 ? $"{text} {suffix}" : text.Insert(atSignIndex, $".{suffix}");
        }

        return _column.MaxLength is { } length && text.Length > length ? text[..length] : text;
    }

    private string NextJson(long row) =>
        _bounds.JsonType switch
        {
            "array" => $"[{row}]",
            "number" => $"{row}",
            "string" => $"\"{NextText(row)}\"",
            "boolean" => row % 2 == 0 ? "true" : "false",
            _ => $"{{\"number\": {row}, \"name\": \"{SampleText.ForColumn("", _random)}\"}}",
        };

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
        _random.NextBytes(bytes);
        return bytes;
    }

    private BadInputException CreateExhaustedError() =>
        new($"ran out of distinct values for unique column {_column.Name}");
}
