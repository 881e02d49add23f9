using Dcp.Workload.Database;

namespace Dcp.Workload.DataGeneration;

/// <summary>A table to generate data for, or to take keys from.</summary>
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
    public bool CanInsert { get; init; }

    /// <summary>An extension such as pg_cron acts on the rows of its tables, so random ones would harm it.</summary>
    public bool BelongsToExtension { get; init; }

    /// <summary>The quoted, schema-qualified name.</summary>
    public string QuotedName => $"{SqlName.Quote(Schema)}.{SqlName.Quote(Name)}";

    public TableColumn GetColumn(int columnNumber) => Columns.First(column => column.Number == columnNumber);

    public bool IsInForeignKey(TableColumn column) =>
        ForeignKeys.Any(foreignKey => foreignKey.Columns.Contains(column.Number));

    public bool IsUnique(IReadOnlyList<int> columns) =>
        UniqueIndexes.Any(index => index.Columns.Count == columns.Count && index.Columns.All(columns.Contains));

    /// <summary>True if the user has given values for the column.</summary>
    public bool IsSet(TableColumn column, FillOptions options) =>
        TryGetOption(options.ValuesByColumn, $".{column.Name}", out _);

    /// <summary>The user's values for the column, or else those that its checks allow.</summary>
    public ValueBounds GetBounds(TableColumn column, FillOptions options) =>
        TryGetOption(options.ValuesByColumn, $".{column.Name}", out var values)
            ? ValueBounds.Parse(values!, column)
            : new CheckReader(column).Read([.. column.DomainChecks, .. CheckConstraints[column.Number]]);

    /// <summary>Looks up the user's option for this table or one of its columns, with or without the schema.</summary>
    public bool TryGetOption<T>(IReadOnlyDictionary<string, T> options, string columnSuffix, out T? value) =>
        options.TryGetValue($"{Schema}.{Name}{columnSuffix}", out value)
        || options.TryGetValue(Name + columnSuffix, out value);
}
