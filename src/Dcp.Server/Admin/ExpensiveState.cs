using Dcp.Server.Diagnosis;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Admin;

/// <summary>
/// Reports a problem while a large share of a busy pool's transactions cause a question or a cleaning. One thread.
/// </summary>
internal sealed class ExpensiveState(IPoolerControl control)
{
    /// <summary>
    /// A problem begins when a pool is expensive in two periods in a row. A migration or the first reading of the
    /// catalogue is usually over by then.
    /// </summary>
    internal static readonly TimeSpan Period = TimeSpan.FromSeconds(5);

    /// <summary>A busy pool has at least this many transactions in a period.</summary>
    private const int Busy = 100;

    private const double LargeShare = 0.25;

    private const string LocalAdvice = "Use SET LOCAL or set_config(..., true) for per-transaction settings.";
    private const string HarmlessAdvice = "If a function leaves no session state, add it to harmless_functions.";

    private readonly Dictionary<Pool, Watch> _watches = [];
    private long? _checkedAt;

    /// <summary>Checks all pools once in each period. Called a few times a second.</summary>
    internal void Care()
    {
        var clock = control.Host.Reactors[0].Clock;
        _checkedAt ??= clock.GetTimestamp();
        if (clock.GetElapsedTime(_checkedAt.Value) < Period)
            return;
        _checkedAt = clock.GetTimestamp();
        foreach (var (pool, watch) in _watches)
        {
            if (pool.IsGone && _watches.Remove(pool))
                End(pool, watch);
        }

        var pools = control.Host.Pools.All;
        for (var i = 0; i < pools.Count; i++)
            Check(pools[i]);
    }

    private void Check(Pool pool)
    {
        var now = Figures.Of(pool);
        if (!_watches.TryGetValue(pool, out var watch))
            _watches[pool] = watch = new Watch();
        var transactions = now.Transactions - watch.Before.Transactions;

        // One transaction often causes both, so the sum would count it twice.
        var costly = Math.Max(now.Questions - watch.Before.Questions, now.Cleanings - watch.Before.Cleanings);
        watch.Before = now;

        // A problem ends at half the limits, so that a pool near them does not fill the log.
        var scale = watch.IsReported ? 0.5 : 1;
        if (transactions < Busy * scale || costly < transactions * LargeShare * scale)
        {
            End(pool, watch);
            return;
        }

        var before = watch.Costs;
        watch.Costs = pool
            .Database.StateCosts.All.Where(cost => cost.User == pool.User.Name)
            .ToDictionary(cost => cost, cost => cost.Questions + cost.Cleanings);
        if (before is null)
            return;

        var top = watch
            .Costs.Select(cost => (cost.Key.Cause, Growth: cost.Value - before.GetValueOrDefault(cost.Key)))
            .Where(cost => cost.Growth > 0)
            .OrderByDescending(cost => cost.Growth)
            .Select(cost => cost.Cause)
            .FirstOrDefault();
        Report(pool, watch, Math.Min(100, costly * 100 / transactions), top);
    }

    private void Report(Pool pool, Watch watch, long percent, Cause? top)
    {
        var log = control.Host.Log;
        var text = Printable.Of(
            $"{pool.Name()}: session state is expensive: {percent} % of transactions cause a state query or a reset."
                + (top is null ? "" : Explain(top))
        );
        var advice = AdviceFor(top);
        if (log.Problems.Add(ProblemKind.State, pool.Name(), text, watch.IsReported ? 0 : 1, advice))
            log.Warn($"{text} {advice}");
        watch.IsReported = true;
    }

    private void End(Pool pool, Watch watch)
    {
        if (watch.IsReported && control.Host.Log.Problems.End(ProblemKind.State, pool.Name()))
            control.Host.Log.Note(Printable.Of($"{pool.Name()}: session state is no longer expensive"));
        watch.IsReported = false;
        watch.Costs = null;
    }

    private static string Explain(Cause top) => $" The top statement, {Finding.Quoted(top.Statement.Text)}, {top.Why}.";

    /// <summary>A function that sets something is not harmless: the next client would get the setting.</summary>
    private static string AdviceFor(Cause? top) =>
        $" {top?.Why}".Contains(" sets ", StringComparison.Ordinal) ? LocalAdvice
        : $"{top?.Why}".Contains("calls ", StringComparison.Ordinal) ? HarmlessAdvice
        : $"{LocalAdvice} {HarmlessAdvice}";

    private readonly record struct Figures(long Transactions, long Questions, long Cleanings)
    {
        /// <summary>Unlike <see cref="Counters.Sum"/>, this creates no histograms for each pool.</summary>
        internal static Figures Of(Pool pool)
        {
            Figures sum = default;
            foreach (var counters in pool.CountersByReactor)
                sum = new Figures(
                    sum.Transactions + Volatile.Read(ref counters.Transactions),
                    sum.Questions + Volatile.Read(ref counters.StateQuestions),
                    sum.Cleanings + Volatile.Read(ref counters.Cleanings)
                );
            return sum;
        }
    }

    private sealed class Watch
    {
        internal Figures Before { get; set; }

        /// <summary>Each statement's total after the last period; null if that period was not expensive.</summary>
        internal Dictionary<StateCost, long>? Costs { get; set; }

        internal bool IsReported { get; set; }
    }
}
