namespace Dcp.Server.Pools;

/// <summary>What dcp knows about the stored code on one running host, which a standby may lag in. Any thread.</summary>
internal sealed class HostCode
{
    private volatile Reading? _last;
    private long _paidAt;

    internal Reading? Last
    {
        get => _last;
        set => _last = value;
    }

    /// <summary>The time at which the host's budget for reads on leases is whole again (timestamp).</summary>
    internal long PaidAt
    {
        get => Volatile.Read(ref _paidAt);
        set => Volatile.Write(ref _paidAt, value);
    }

    /// <summary>The time from which a reported change counts as the first of a migration (timestamp).</summary>
    internal long QuietAt { get; set; }

    /// <summary>The last refresh after a report of a changed relation has found the catalog as it was.</summary>
    internal bool WasDoubtNeedless { get; set; }

    /// <param name="Moment">The <see cref="Sql.LogicalClock"/> before the query.</param>
    /// <param name="ReadAt">The time after it (timestamp).</param>
    /// <param name="Checksum">That of the functions, views and policies.</param>
    internal sealed record Reading(long Moment, long ReadAt, long Checksum);
}
