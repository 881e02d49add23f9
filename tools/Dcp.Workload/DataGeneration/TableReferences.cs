using Dcp.Terminal;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>The keys that the foreign keys of one table can take.</summary>
internal sealed class TableReferences(
    FillTarget table,
    IReadOnlyDictionary<long, FillTarget> tablesById,
    FillOptions options
) : IDisposable
{
    private readonly List<ReferenceGenerator> _generators = [];
    private readonly HashSet<int> _filledColumns = [];

    /// <summary>One for each foreign key that has keys. Those that leave the least choice come first.</summary>
    public IReadOnlyList<ReferenceGenerator> Generators => _generators.FindAll(generator => generator.HasKeys);

    /// <exception cref="BadInputException">A column that cannot stay NULL has no key to reference.</exception>
    public async Task ReadAsync(
        NpgsqlConnection connection,
        HashSet<long> filledTableIds,
        CancellationToken cancellation
    )
    {
        foreach (
            var key in table.ForeignKeys.OrderByDescending(key => (table.IsUnique(key.Columns), key.Columns.Count))
        )
        {
            // A table that the user cannot fill may have too few keys, so a key that can stay NULL does not use it.
            if (
                !tablesById.TryGetValue(key.ReferencedTableId, out var referenced)
                || !filledTableIds.Contains(referenced.Id)
                || !(referenced.CanInsert || NeedsValues(key))
            )
                continue;
            int[] sharedIndexes =
            [
                .. Enumerable.Range(0, key.Columns.Count).Where(i => _filledColumns.Contains(key.Columns[i])),
            ];
            ReferenceGenerator generator = new(key, sharedIndexes, table.IsUnique(key.Columns));
            _generators.Add(generator);
            await new ReferencedKeys(table, key, referenced, options).CopyToAsync(generator, connection, cancellation);
            if (generator.HasKeys)
                _filledColumns.UnionWith(key.Columns);
        }

        foreach (var key in table.ForeignKeys.Except(Generators.Select(generator => generator.ForeignKey)))
            RequireNullable(key);
    }

    public void Dispose() => _generators.ForEach(generator => generator.Dispose());

    private bool NeedsValues(ForeignKey key) =>
        key.Columns.Select(table.GetColumn).Any(column => column.IsNotNull || table.IsSet(column, options));

    private void RequireNullable(ForeignKey key)
    {
        var referenced = tablesById.GetValueOrDefault(key.ReferencedTableId)?.Name;
        var columns = key.Columns.Select(table.GetColumn).ToList();
        if (
            columns.Find(column => !_filledColumns.Contains(column.Number) && table.IsSet(column, options)) is
            { } requested
        )
            throw RequestedValues.Refuse(
                table,
                requested,
                $"{referenced} got no such key; fill that table first, and choose among its keys"
            );
        if (columns.Exists(column => column.IsNotNull))
            throw new BadInputException(
                $"{table.Schema}.{table.Name}: {columns[0].Name} must reference "
                    + $"{referenced ?? "a table that you cannot read"}, but no row is available"
            );
    }
}
