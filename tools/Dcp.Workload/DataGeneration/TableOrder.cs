namespace Dcp.Workload.DataGeneration;

/// <summary>Orders referenced tables first. Cycles are broken at a nullable foreign key if possible.</summary>
internal static class TableOrder
{
    /// <summary>Among tables that could come next, the earlier one wins.</summary>
    public static IEnumerable<FillTarget> Sort(IReadOnlyList<FillTarget> tables)
    {
        HashSet<long> ids = [.. tables.Select(table => table.Id)];
        var referencesById = (
            from table in tables.Index()
            from key in table.Item.ForeignKeys
            where key.ReferencedTableId != table.Item.Id && ids.Contains(key.ReferencedTableId)
            let isRequired = key.Columns.Any(number => table.Item.GetColumn(number).IsNotNull)
            select (key.ReferencedTableId, table.Index, IsRequired: isRequired)
        ).ToLookup(reference => reference.ReferencedTableId);

        // For each table, its references to tables that are not sorted yet.
        var open = new (int All, int Required)[tables.Count];
        foreach (var (_, index, isRequired) in referencesById.SelectMany(references => references))
            open[index] = (open[index].All + 1, open[index].Required + (isRequired ? 1 : 0));
        SortedSet<(int Rank, int Index)> remaining = [.. Enumerable.Range(0, tables.Count).Select(GetEntry)];
        while (remaining.Count > 0)
        {
            var next = tables[remaining.Min.Index];
            remaining.Remove(remaining.Min);
            yield return next;
            foreach (var (_, index, isRequired) in referencesById[next.Id])
            {
                if (!remaining.Remove(GetEntry(index)))
                    continue;
                open[index] = (open[index].All - 1, open[index].Required - (isRequired ? 1 : 0));
                remaining.Add(GetEntry(index));
            }
        }

        (int Rank, int Index) GetEntry(int index) =>
            (Math.Sign(open[index].All) + Math.Sign(open[index].Required), index);
    }
}
