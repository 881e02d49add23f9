using System.Collections.Concurrent;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>The sequences that a write has advanced, among those that it could have.</summary>
internal enum Advanced : byte
{
    Some,
    None,
    All,
}

/// <summary>
/// The results of a pool's earlier reads. They choose the cheapest query for the next one, and the database checks each
/// such guess. A lost update or two equal hashes can therefore only cost time. Any thread.
/// </summary>
internal sealed class SequenceHistory
{
    /// <summary>
    /// A wrong guess of <see cref="Advanced.All"/> puts an error into the database's log. So it takes this many such
    /// results in a row, at first and after any other.
    /// </summary>
    private const int FirstStreak = 10,
        LaterStreak = 100;

    /// <summary>A table with this many entries is cleared.</summary>
    private const int MaxEntries = 50_000;

    private readonly ConcurrentDictionary<int, Forecast> _forecasts = new();
    private readonly ConcurrentDictionary<int, uint> _relations = new();

    /// <param name="shape">A hash of the writes that is the same for all tenants and values.</param>
    internal Advanced Expect(int shape) =>
        _forecasts.TryGetValue(shape, out var forecast)
        && (forecast.Last != Advanced.All || forecast.MissingStreak <= 0)
            ? forecast.Last
            : Advanced.Some;

    internal void Record(int shape, Advanced result)
    {
        if (!_forecasts.TryGetValue(shape, out var forecast))
            Store(_forecasts, shape, forecast = new());

        forecast.Last = result;
        forecast.MissingStreak = result == Advanced.All ? Math.Max(0, forecast.MissingStreak - 1) : LaterStreak;
    }

    /// <summary>The relation that this name has meant the last time; 0 if that is unknown.</summary>
    internal uint GuessRelation(RelationName name, NameScope scope) => _relations.GetValueOrDefault(Hash(name, scope));

    internal void RecordRelation(RelationName name, NameScope scope, uint oid)
    {
        if (GuessRelation(name, scope) != oid)
            Store(_relations, Hash(name, scope), oid);
    }

    private static int Hash(RelationName name, NameScope scope) =>
        HashCode.Combine(name, name.Schema is null ? scope : null);

    private static void Store<T>(ConcurrentDictionary<int, T> table, int key, T value)
    {
        if (table.Count >= MaxEntries)
            table.Clear();
        table[key] = value;
    }

    private sealed class Forecast
    {
        internal Advanced Last { get; set; }

        internal int MissingStreak { get; set; } = FirstStreak;
    }
}
