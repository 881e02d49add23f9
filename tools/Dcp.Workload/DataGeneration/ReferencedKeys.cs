using Dcp.Workload.Connections;
using Dcp.Workload.Database;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>Reads the keys that a foreign key may take, within the bounds of its columns.</summary>
internal static class ReferencedKeys
{
    private const int MaxKeys = 200_000;

    public static async Task<IReadOnlyList<string[]>> ReadAsync(
        NpgsqlConnection connection,
        FillTarget table,
        ForeignKey foreignKey,
        FillTarget referencedTable,
        FillOptions options,
        CancellationToken cancellation
    )
    {
        string[] names =
        [
            .. foreignKey.ReferencedColumns.Select(number => SqlName.Quote(referencedTable.GetColumn(number).Name)),
        ];
        var conditions = foreignKey
            .Columns.Select(table.GetColumn)
            .Zip(names, (column, name) => GetCondition(name, column, table.GetBounds(column, options)));
        return await connection.QueryRowsAsync<string[]>(
            $"SELECT {string.Join(", ", names.Select(name => $"{name}::TEXT"))} FROM {referencedTable.QuotedName} WHERE {string.Join(" AND ", conditions)} LIMIT {MaxKeys}",
            row => [.. Enumerable.Range(0, row.FieldCount).Select(row.GetString)],
            cancellation
        );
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
