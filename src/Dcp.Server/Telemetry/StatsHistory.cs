namespace Dcp.Server.Telemetry;

/// <summary>
/// The stats of each database one and two periods ago. Averages begin at the older ones, so that they cover between
/// one and two periods, as in PgBouncer. <see cref="Add"/> is for one thread, the rest for any.
/// </summary>
internal sealed class StatsHistory
{
    private readonly TimeProvider _clock;
    private volatile Snapshot _older;
    private Snapshot _newer;

    internal StatsHistory(TimeProvider clock)
    {
        _clock = clock;
        _older = _newer = new Snapshot(clock.GetTimestamp(), new Dictionary<string, long[]>());
    }

    /// <summary>A period has passed since the last snapshot.</summary>
    internal bool IsDue(TimeSpan period) => _clock.GetElapsedTime(_newer.TakenAt) >= period;

    /// <summary>Stores the present stats of all databases.</summary>
    internal void Add(IReadOnlyDictionary<string, long[]> stats)
    {
        _older = _newer;
        _newer = new Snapshot(_clock.GetTimestamp(), stats);
    }

    /// <summary>The averages of one database, from its present stats.</summary>
    internal long[] Average(string database, long[] currentStats)
    {
        var older = _older;
        var before = older.Stats.TryGetValue(database, out var olderStats) ? olderStats : StatsValues.Empty;
        return StatsValues.Average(currentStats, before, _clock.GetElapsedTime(older.TakenAt));
    }

    /// <summary>The averages over several databases.</summary>
    internal long[] Average(IReadOnlyDictionary<string, long[]> currentStats)
    {
        var older = _older;
        var sum = StatsValues.Empty;
        var before = StatsValues.Empty;
        foreach (var (database, stats) in currentStats)
        {
            StatsValues.Add(sum, stats);
            if (older.Stats.TryGetValue(database, out var olderStats))
                StatsValues.Add(before, olderStats);
        }

        return StatsValues.Average(sum, before, _clock.GetElapsedTime(older.TakenAt));
    }

    private sealed record Snapshot(long TakenAt, IReadOnlyDictionary<string, long[]> Stats);
}
