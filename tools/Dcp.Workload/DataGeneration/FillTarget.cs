using Dcp.Workload.Database;

namespace Dcp.Workload.DataGeneration;

/// <summary>A table to generate data for.</summary>
/// <param name="CheckConstraints">Single-column check constraints, as the database prints them.</param>
internal sealed record FillTarget(
    long Id,
    string Schema,
    string Name,
    IReadOnlyList<TableColumn> Columns,
    IReadOnlyList<ForeignKey> ForeignKeys,
    IReadOnlyList<UniqueIndex> UniqueIndexes,
    ILookup<int, string> CheckConstraints
)
{
    /// <summary>The quoted, schema-qualified name.</summary>
    public string QuotedName => $"{SqlName.Quote(Schema)}.{SqlName.Quote(Name)}";

    public TableColumn GetColumn(int columnNumber) => Columns.First(column => column.Number == columnNumber);

    /// <summary>Looks up the user's option for this table or one of its columns, with or without the schema.</summary>
    public bool TryGetOption<T>(IReadOnlyDictionary<string, T> options, string columnSuffix, out T? value) =>
        options.TryGetValue($"{Schema}.{Name}{columnSuffix}", out value)
        || options.TryGetValue(Name + columnSuffix, out value);
}
