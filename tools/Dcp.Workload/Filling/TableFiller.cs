using System.Text;
using Dcp.Terminal;
using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.Filling;

/// <summary>Generates the rows of one table and loads them with COPY.</summary>
internal sealed class TableFiller
{
    private const int MostTries = 100;
    private const int RowsOfACopy = 10_000;

    private readonly FilledTable _table;
    private readonly Random _random;
    private readonly TableColumn[] _columns;
    private readonly Dictionary<int, ColumnValues> _values = [];
    private readonly List<(TableReference Reference, IReadOnlyList<string[]> Keys, bool IsUnique)> _references = [];
    private readonly List<(int[] Places, HashSet<string> Seen)> _unique = [];

    /// <param name="keys">Candidate values for each foreign key. Columns without any stay NULL.</param>
    public TableFiller(
        FilledTable table,
        FillOptions options,
        IReadOnlyDictionary<TableReference, IReadOnlyList<string[]>> keys,
        Random random
    )
    {
        _table = table;
        _random = random;
        _columns = [.. table.Columns.Where(column => !column.MakesItself || IsReference(column))];
        foreach (var reference in table.References)
        {
            if (keys.TryGetValue(reference, out var known))
                _references.Add((reference, known, IsUnique(reference.Columns)));
        }

        foreach (var column in _columns.Where(column => !IsReference(column)))
        {
            var bounds = table.TryGet(options.Values, $".{column.Name}", out var given)
                ? ValueBounds.Parse(given!)
                : ValueBounds.Of(table.Checks[column.Number]);
            _values.Add(column.Number, new ColumnValues(column, bounds, IsUnique([column.Number]), random));
        }

        foreach (var index in table.Unique.Where(index => index.Count > 1 && index.All(IsOurs)))
            _unique.Add(
                ([.. index.Select(number => Array.FindIndex(_columns, column => column.Number == number))], [])
            );
    }

    /// <summary>A unique foreign key limits the row count to the number of referenced keys.</summary>
    public long MostRows =>
        _references.Where(one => one.IsUnique).Select(one => (long)one.Keys.Count).DefaultIfEmpty(long.MaxValue).Min();

    /// <exception cref="BadInputException">No more valid rows can be generated.</exception>
    public async Task RunAsync(NpgsqlConnection connection, long rows, CancellationToken cancellation)
    {
        if (_columns.Length == 0)
        {
            for (long row = 0; row < rows; row++)
                await connection.RunAsync($"INSERT INTO {_table.Sql} DEFAULT VALUES", cancellation);

            return;
        }

        var names = string.Join(", ", _columns.Select(column => SqlName.Quote(column.Name)));
        StringBuilder text = new();
        for (long row = 0; row < rows; )
        {
            await using var copy = await connection.BeginTextImportAsync(
                $"COPY {_table.Sql} ({names}) FROM STDIN",
                cancellation
            );
            for (var end = Math.Min(rows, row + RowsOfACopy); row < end; row++)
            {
                Write(text, MakeUnique(row));
                await copy.WriteAsync(text, cancellation);
                text.Clear();
            }
        }
    }

    private bool IsReference(TableColumn column) =>
        _table.References.Any(reference => reference.Columns.Contains(column.Number));

    private bool IsOurs(int number) => _columns.Any(column => column.Number == number);

    private bool IsUnique(IReadOnlyList<int> columns) =>
        _table.Unique.Any(index => index.Count == columns.Count && index.All(columns.Contains));

    private string?[] MakeUnique(long row)
    {
        for (var left = MostTries; left > 0; left--)
        {
            var values = Make(row);
            if (
                _unique.All(index =>
                    !index.Seen.Contains(Key(values, index.Places)) || index.Places.Any(place => values[place] is null)
                )
            )
            {
                foreach (var (places, seen) in _unique)
                    seen.Add(Key(values, places));
                return values;
            }
        }

        throw new BadInputException(
            $"{_table.Name}: ran out of unique values after {row} rows; use --rows {_table.Name}={row}"
        );
    }

    private string?[] Make(long row)
    {
        var values = new string?[_columns.Length];
        for (var i = 0; i < _columns.Length; i++)
        {
            if (_values.TryGetValue(_columns[i].Number, out var maker))
                values[i] = maker.Make(row);
        }

        foreach (var (reference, keys, isUnique) in _references)
        {
            var key = keys[isUnique ? (int)row : _random.Next(keys.Count)];
            foreach (var (part, number) in reference.Columns.Index())
                values[Array.FindIndex(_columns, column => column.Number == number)] = key[part];
        }

        return values;
    }

    private static string Key(string?[] values, int[] places) =>
        string.Join('\u001f', places.Select(place => values[place]));

    /// <summary>Writes a row in COPY's text format: tab-separated, with \N for NULL.</summary>
    private static void Write(StringBuilder text, string?[] values)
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
