namespace Dcp.Workload.DataGeneration;

/// <summary>
/// Chooses the row that a foreign key references. Keys may share columns, such as a tenant's id, so it must agree with
/// the keys that were chosen before it.
/// </summary>
internal sealed class ReferenceGenerator
{
    private readonly int[] _positions;
    private readonly int[] _sharedIndexes;
    private readonly bool _isUnique;
    private readonly Dictionary<string, string[][]> _keysBySharedValues;

    /// <param name="positions">The place of each of the key's columns in a row.</param>
    /// <param name="filledPositions">The places that earlier foreign keys fill.</param>
    public ReferenceGenerator(
        int[] positions,
        HashSet<int> filledPositions,
        IReadOnlyList<string[]> keys,
        bool isUnique
    )
    {
        (_positions, _isUnique) = (positions, isUnique);
        _sharedIndexes = [.. Enumerable.Range(0, positions.Length).Where(i => filledPositions.Contains(positions[i]))];
        _keysBySharedValues = keys.GroupBy(key => JoinShared(i => key[i]))
            .ToDictionary(group => group.Key, group => group.ToArray());
        MaxRows = isUnique ? keys.Count : long.MaxValue;
    }

    /// <summary>A unique foreign key limits the row count to the number of referenced keys.</summary>
    public long MaxRows { get; }

    /// <summary>False if no referenced row agrees with the earlier keys.</summary>
    public bool TryFill(string?[] values, long row, Random random)
    {
        if (!_keysBySharedValues.TryGetValue(JoinShared(i => values[_positions[i]]), out var keys))
            return false;

        var key = keys[_isUnique && _sharedIndexes is [] ? row : random.Next(keys.Length)];
        foreach (var (i, position) in _positions.Index())
            values[position] = key[i];
        return true;
    }

    private string JoinShared(Func<int, string?> getValue) => string.Join('\0', _sharedIndexes.Select(getValue));
}
