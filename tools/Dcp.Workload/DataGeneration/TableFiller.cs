using System.Text;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>Generates the rows of one table and loads them with COPY.</summary>
internal sealed class TableFiller
{
    private const int MaxAttempts = 100;
    private const int RowsPerCopy = 10_000;

    private readonly FillTarget _table;
    private readonly Random _random;
    private readonly TableColumn[] _columns;
    private readonly Dictionary<int, ColumnGenerator> _generators = [];
    private readonly (ReferenceGenerator Generator, int[] Positions)[] _references;
    private readonly List<(int[] Positions, bool AreNullsDistinct, HashSet<string> SeenKeys)> _uniqueIndexes = [];

    /// <param name="references">In the order in which they choose. The columns of other foreign keys stay NULL.</param>
    public TableFiller(
        FillTarget table,
        long requestedRows,
        FillOptions options,
        IReadOnlyList<ReferenceGenerator> references,
        Random random
    )
    {
        _table = table;
        _random = random;
        _columns = [.. table.Columns.Where(column => !column.IsGenerated || table.IsInForeignKey(column))];
        _references =
        [
            .. references.Select(reference => (reference, reference.ForeignKey.Columns.Select(GetPosition).ToArray())),
        ];
        RowCount = references.Select(reference => reference.MaxRows).Append(requestedRows).Min();
        foreach (var column in _columns.Where(column => !table.IsInForeignKey(column)))
        {
            var uniqueRows = table.IsUnique([column.Number]) ? RowCount : (long?)null;
            _generators.Add(column.Number, new(column, table.GetBounds(column, options), uniqueRows, random));
        }

        foreach (var index in table.UniqueIndexes.Where(index => index.Columns.Count > 1))
        {
            int[] positions = [.. index.Columns.Select(GetPosition)];
            var cannotRepeat = references.Any(reference =>
                reference.IsSequential && reference.ForeignKey.Columns.All(index.Columns.Contains)
            );
            if (!positions.Contains(-1) && !cannotRepeat)
                _uniqueIndexes.Add((positions, index.AreNullsDistinct, new(StringComparer.OrdinalIgnoreCase)));
        }
    }

    /// <summary>The requested rows, or fewer if a unique foreign key has too few keys.</summary>
    public long RowCount { get; }

    /// <exception cref="BadInputException">No more valid rows can be generated.</exception>
    public async Task RunAsync(NpgsqlConnection connection, CancellationToken cancellation)
    {
        if (_columns.Length == 0)
        {
            for (long row = 0; row < RowCount; row++)
                await connection.RunAsync($"INSERT INTO {_table.QuotedName} DEFAULT VALUES", cancellation);

            return;
        }

        var columnList = string.Join(", ", _columns.Select(column => SqlName.Quote(column.Name)));
        StringBuilder text = new();
        for (long row = 0; row < RowCount; )
        {
            await using var copyWriter = await connection.BeginTextImportAsync(
                $"COPY {_table.QuotedName} ({columnList}) FROM STDIN",
                cancellation
            );
            for (var end = Math.Min(RowCount, row + RowsPerCopy); row < end; row++)
            {
                WriteRow(text, GenerateUniqueRow(row));
                await copyWriter.WriteAsync(text, cancellation);
                text.Clear();
            }
        }
    }

    /// <summary>-1 if the database generates the column.</summary>
    private int GetPosition(int columnNumber) => Array.FindIndex(_columns, column => column.Number == columnNumber);

    private string?[] GenerateUniqueRow(long row)
    {
        for (var attemptsLeft = MaxAttempts; attemptsLeft > 0; attemptsLeft--)
        {
            var values = GenerateRow(row);
            if (
                _references.All(reference => reference.Generator.TryFill(values, reference.Positions, row, _random))
                && _uniqueIndexes.All(index =>
                    !index.SeenKeys.Contains(CreateKey(values, index.Positions))
                    || (index.AreNullsDistinct && index.Positions.Any(position => values[position] is null))
                )
            )
            {
                foreach (var (positions, _, seenKeys) in _uniqueIndexes)
                    seenKeys.Add(CreateKey(values, positions));
                return values;
            }
        }

        throw new BadInputException(
            $"{_table.Name}: ran out of unique values after {row} rows; use --rows {_table.Name}={row}"
        );
    }

    private string?[] GenerateRow(long row)
    {
        var values = new string?[_columns.Length];
        for (var i = 0; i < _columns.Length; i++)
        {
            try
            {
                values[i] = _generators.GetValueOrDefault(_columns[i].Number)?.Generate(row);
            }
            catch (BadInputException e)
            {
                throw new BadInputException($"{_table.Name}: {e.Message}; --rows {_table.Name}={row} avoids that");
            }
        }

        return values;
    }

    private static string CreateKey(string?[] values, int[] positions) =>
        string.Join('\u001f', positions.Select(position => values[position]));

    /// <summary>Writes a row in COPY's text format: tab-separated, with \N for NULL.</summary>
    private static void WriteRow(StringBuilder text, string?[] values)
    {
        foreach (var (i, value) in values.Index())
        {
            if (i > 0)
                text.Append('\t');
            if (value is null)
                text.Append("\\N");
            foreach (var c in value ?? "")
            {
                _ = c switch
                {
                    '\\' => text.Append("\\\\"),
                    '\t' => text.Append("\\t"),
                    '\n' => text.Append("\\n"),
                    '\r' => text.Append("\\r"),
                    _ => text.Append(c),
                };
            }
        }

        text.Append('\n');
    }
}
