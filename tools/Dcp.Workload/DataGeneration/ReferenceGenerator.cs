namespace Dcp.Workload.DataGeneration;

/// <summary>
/// Chooses the row that a foreign key references. Keys may share columns, such as a tenant's id, so it must agree with
/// the keys that were chosen before it.
/// </summary>
/// <param name="sharedIndexes">The places in the key of the columns that earlier foreign keys fill.</param>
internal sealed class ReferenceGenerator(ForeignKey foreignKey, int[] sharedIndexes, bool isUnique) : IDisposable
{
    private readonly KeyStore _keys = new(foreignKey.Columns.Count);
    private readonly Dictionary<string, (long First, long Count)> _rangesBySharedValues = [];

    public ForeignKey ForeignKey => foreignKey;

    public IReadOnlyList<int> SharedIndexes => sharedIndexes;

    public bool HasKeys => _keys.Count > 0;

    /// <summary>A unique foreign key limits the row count to the number of referenced keys.</summary>
    public long MaxRows => isUnique ? _keys.Count : long.MaxValue;

    /// <summary>True if each row gets the next key, so that none repeats.</summary>
    public bool IsSequential => isUnique && sharedIndexes is [];

    /// <summary>Keys with the same shared values must follow each other.</summary>
    public void AddKey(string[] key)
    {
        var shared = JoinShared(i => key[i]);
        _rangesBySharedValues[shared] =
            _rangesBySharedValues.TryGetValue(shared, out var range) && range.First + range.Count == _keys.Count
                ? (range.First, range.Count + 1)
                : (_keys.Count, 1);
        _keys.Add(key);
    }

    /// <summary>False if no referenced row agrees with the earlier keys.</summary>
    /// <param name="positions">The place of each of the key's columns in <paramref name="values"/>.</param>
    public bool TryFill(string?[] values, int[] positions, long row, Random random)
    {
        if (!_rangesBySharedValues.TryGetValue(JoinShared(i => values[positions[i]]), out var range))
            return false;

        // A seed must keep its data, and the two methods draw different numbers.
        var index =
            IsSequential ? row
            : range.Count <= int.MaxValue ? random.Next((int)range.Count)
            : random.NextInt64(range.Count);
        foreach (var (position, value) in positions.Zip(_keys.Get(range.First + index)))
            values[position] = value;
        return true;
    }

    public void Dispose() => _keys.Dispose();

    private string JoinShared(Func<int, string?> getValue) => string.Join('\0', sharedIndexes.Select(getValue));
}
