using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The types of a database's columns at one time. Tables of one name share their entries, so that equal schemas need no
/// further memory. Immutable.
/// </summary>
internal sealed class ColumnCopy
{
    internal const int BytesPerEntry = 48;

    /// <summary>When this many dropped columns are remembered, all are forgotten.</summary>
    private const int MaxDropped = 10_000;

    /// <summary>The number of columns with each hash of the table's and the column's name, and each type.</summary>
    private readonly Dictionary<(long Name, long Type), long> _counts;

    /// <summary>The types that names have lost. A migration may add the successor much later.</summary>
    private readonly (long Name, long Type)[] _dropped = [];

    /// <param name="rows">Each has a list of names, types and counts.</param>
    /// <param name="previous">The last copy from the same host; null if there is none.</param>
    internal ColumnCopy(List<string?[]> rows, ColumnCopy? previous)
    {
        _counts = rows.SelectMany(row => row[0]!.Split(' ').Select(CatalogQueries.ParseNumber).Chunk(3))
            .ToDictionary(numbers => (numbers[0], numbers[1]), numbers => numbers[2]);
        if (previous is null)
            return;

        (long Name, long Type)[] dropped = [.. previous._dropped.Union(previous.FindSurplus(this))];
        var droppedTypes = dropped.ToLookup(column => column.Name, column => column.Type);
        HasRetypedColumn = FindSurplus(previous).Any(added => droppedTypes[added.Name].Any(type => type != added.Type));
        _dropped = HasRetypedColumn || dropped.Length > MaxDropped ? [] : dropped;
    }

    /// <summary>Since the previous copy, a name has replaced one type by another, as also after a swap.</summary>
    internal bool HasRetypedColumn { get; }

    internal long EntryCount => _counts.Count + _dropped.Length;

    private IEnumerable<(long Name, long Type)> FindSurplus(ColumnCopy other) =>
        from entry in _counts
        where entry.Value > other._counts.GetValueOrDefault(entry.Key)
        select entry.Key;
}
