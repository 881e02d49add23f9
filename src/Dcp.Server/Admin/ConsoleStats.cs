using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin;

/// <summary>
/// The stats of SHOW STATS: those of the pools by database, those of the console itself, and their history. Any
/// thread, except <see cref="OnHeartbeat"/>, which only one thread may call.
/// </summary>
internal sealed class ConsoleStats(IPoolerControl control)
{
    private readonly Lazy<StatsHistory> _history = new(() => new StatsHistory(GetClock(control)));

    // Created when first used, because the reactors are not known when the console is created.
    private readonly Lazy<Counters[]> _consoleCounters = new(() =>
        [.. control.Host.Reactors.Select(_ => new Counters())]
    );
    private int _clientCount;

    internal StatsHistory History => _history.Value;

    /// <summary>The number of console sessions.</summary>
    internal int ClientCount => Volatile.Read(ref _clientCount);

    internal void AddClients(int count) => Interlocked.Add(ref _clientCount, count);

    /// <summary>The console's counters for this reactor.</summary>
    internal Counters GetCounters(Reactor reactor) => _consoleCounters.Value[reactor.Index];

    /// <summary>Takes a snapshot after each stats_period. Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        if (!History.IsDue(control.Host.Settings.StatsPeriod))
            return;
        var stats = ReadByDatabase().ToDictionary();
        History.Add(stats);
        if (!control.Host.Settings.LogStats)
            return;
        stats.Remove(Config.DcpConfig.ConsoleDatabase);
        control.Host.Log.Note(StatsValues.FormatLogLine(History.Average(stats), control.UsesPgBouncerColumns));
    }

    /// <summary>
    /// The stats of every database that has a pool, and of the console, sorted by name. Each is read in its turn.
    /// </summary>
    internal IEnumerable<(string Database, long[] Stats)> ReadByDatabase() =>
        control
            .Host.Pools.All.Select(pool => pool.Database)
            .DistinctBy(database => database.Name)
            .Append(null)
            .OrderBy(GetName, StringComparer.Ordinal)
            .Select(database => (GetName(database), StatsValues.From(Sum(database), GetClock(control))));

    /// <param name="database">Null for the console.</param>
    private static string GetName(Database? database) => database?.Name ?? Config.DcpConfig.ConsoleDatabase;

    private Counters Sum(Database? database)
    {
        var sum = Counters.Sum(
            database?.Pools.All.SelectMany(pool => pool.CountersByReactor) ?? _consoleCounters.Value
        );
        database?.RetiredCounters?.AddTo(sum);
        return sum;
    }

    private static TimeProvider GetClock(IPoolerControl control) => control.Host.Reactors[0].Clock;
}
