using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>Reads the keys that a foreign key may take, within the bounds of its columns.</summary>
internal sealed class ReferencedKeys
{
    private readonly string[] _names;
    private readonly string _source;

    public ReferencedKeys(FillTarget table, ForeignKey foreignKey, FillTarget referencedTable, FillOptions options)
    {
        // Without the table's alias, an ORDER BY would sort the texts.
        _names =
        [
            .. foreignKey.ReferencedColumns.Select(number =>
                $"t.{SqlName.Quote(referencedTable.GetColumn(number).Name)}"
            ),
        ];
        var conditions = foreignKey
            .Columns.Select(table.GetColumn)
            .Zip(_names, (column, name) => GetCondition(name, column, table.GetBounds(column, options)));
        _source = $"{referencedTable.QuotedName} AS t WHERE {string.Join(" AND ", conditions)}";
    }

    public Task<bool> ExistAsync(NpgsqlConnection connection, CancellationToken cancellation) =>
        connection.QueryScalarAsync<bool>($"SELECT EXISTS (SELECT 1 FROM {_source})", cancellation);

    public async Task CopyToAsync(
        ReferenceGenerator reference,
        NpgsqlConnection connection,
        CancellationToken cancellation
    )
    {
        // The row number keeps the table's order among equal values, and with it a seed's data.
        var order = reference.SharedIndexes is []
            ? ""
            : $" ORDER BY {string.Join(", ", reference.SharedIndexes.Select(i => _names[i]))}, row_number() OVER ()";
        await using NpgsqlCommand command = new(
            $"SELECT {string.Join(", ", _names.Select(name => $"{name}::TEXT"))} FROM {_source}{order}",
            connection
        );
        await using var reader = await command.ExecuteReaderAsync(cancellation);
        while (await reader.ReadAsync(cancellation))
            reference.AddKey([.. Enumerable.Range(0, reader.FieldCount).Select(reader.GetString)]);
    }

    private static string GetCondition(string name, TableColumn column, ValueBounds bounds) =>
        bounds switch
        {
            { Choices: [] } or { Ranges: [] } => "false",
            { Choices: { } choices } => $"{name} IN ({string.Join(", ", choices.Select(SqlName.QuoteLiteral))})",
            { Ranges: { } ranges } =>
                $"({string.Join(" OR ", ranges.Select(range => GetCondition(name, column, range)))})",
            _ => $"{name} IS NOT NULL",
        };

    private static string GetCondition(string name, TableColumn column, ValueRange range)
    {
        var scale = ValueScale.For(column)!;
        List<string> conditions = [$"{name} IS NOT NULL"];
        if (range.Min is { } min)
            conditions.Add($"{name} {(range.ExcludesMin ? ">" : ">=")} {Format(min)}");
        if (range.Max is { } max)
            conditions.Add($"{name} {(range.ExcludesMax ? "<" : "<=")} {Format(max)}");
        return string.Join(" AND ", conditions);

        // In quotes, a bound would have to fit the key's integer type.
        string Format(decimal value) =>
            scale.Kind == ScaleKind.Integer ? scale.Format(value) : SqlName.QuoteLiteral(scale.Format(value));
    }
}
