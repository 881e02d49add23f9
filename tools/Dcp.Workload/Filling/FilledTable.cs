using Dcp.Workload.Database;

namespace Dcp.Workload.Filling;

/// <summary>A table to generate data for.</summary>
/// <param name="Unique">The column numbers of each unique index.</param>
/// <param name="Checks">Single-column check constraints, as the database prints them.</param>
internal sealed record FilledTable(
    long Id,
    string Schema,
    string Name,
    IReadOnlyList<TableColumn> Columns,
    IReadOnlyList<TableReference> References,
    IReadOnlyList<IReadOnlyList<int>> Unique,
    ILookup<int, string> Checks
)
{
    /// <summary>The quoted, schema-qualified name.</summary>
    public string Sql => $"{SqlName.Quote(Schema)}.{SqlName.Quote(Name)}";

    public TableColumn Column(int number) => Columns.First(column => column.Number == number);

    /// <summary>Looks up the user's option for this table or one of its columns, with or without the schema.</summary>
    public bool TryGet<T>(IReadOnlyDictionary<string, T> given, string behind, out T? value) =>
        given.TryGetValue($"{Schema}.{Name}{behind}", out value) || given.TryGetValue(Name + behind, out value);
}
