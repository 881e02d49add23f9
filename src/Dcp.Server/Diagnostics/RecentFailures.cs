using System.Runtime.CompilerServices;

namespace Dcp.Server.Diagnostics;

/// <summary>Tells from counters that only grow whether their failures continue. One thread at a time.</summary>
internal sealed class RecentFailures(TimeProvider clock)
{
    private static readonly TimeSpan s_quietTime = TimeSpan.FromSeconds(30);

    /// <summary>Weak, because a reload may remove the owner of a counter.</summary>
    private readonly ConditionalWeakTable<object, Series> _series = [];

    /// <summary>The failures since the counter last stood still for 30 seconds.</summary>
    internal long Count(object owner, long total)
    {
        if (total == 0)
            return 0;
        var series = _series.GetValue(owner, static _ => new Series());
        if (total != series.Total)
            (series.Total, series.ChangedAt) = (total, clock.GetTimestamp());
        else if (clock.GetElapsedTime(series.ChangedAt) >= s_quietTime)
            series.EarlierTotal = total;
        return total - series.EarlierTotal;
    }

    private sealed class Series
    {
        internal long EarlierTotal { get; set; }

        internal long Total { get; set; }

        internal long ChangedAt { get; set; }
    }
}
