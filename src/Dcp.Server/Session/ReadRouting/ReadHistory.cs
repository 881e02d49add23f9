using Dcp.Server.Targets;

namespace Dcp.Server.Session;

/// <summary>
/// The times of a client's last write, and of its last reads on each host. With reads_consistency=session, a standby
/// has to have all commits before these times. On the client's reactor.
/// </summary>
internal sealed class ReadHistory(SessionHost host)
{
    /// <summary>
    /// The client's last host, the time of that use, and the time of its last use of any other host. A
    /// CockroachDB cluster is one host for all requests except follower reads.
    /// </summary>
    private object? _lastHost;
    private long _lastStandbyStartTime;
    private long _lastHostUsedAt = ReplayProgress.Never;
    private long _otherHostUsedAt = ReplayProgress.Never;

    /// <summary>The slot in <see cref="SharedWriteTimes"/> that counts the client as a writer; -1 for none.</summary>
    private int _writerSlot = -1;

    internal long LastWriteAt { get; private set; } = ReplayProgress.Never;

    /// <summary>The time of the last write by this client, or by another with the same dcp.session.</summary>
    /// <param name="now">Returned while one of these clients may be writing.</param>
    internal long GetLastWriteAt(int sessionSlot, long now) =>
        sessionSlot < 0 ? LastWriteAt
        // During a takeover, clients of the other process may write under the same name.
        : host.Pools.IsHandingOver || host.CancelInOldProcess is not null ? now
        : Math.Max(LastWriteAt, host.SharedWriteTimes.GetLastWriteAt(sessionSlot) ?? now);

    /// <summary>The last time at which the client has seen the data of another host than this.</summary>
    internal long GetLastSeenElsewhereAt(TargetState standby) =>
        IsLastHost(standby, standby.Lag.PolledStartTime)
            ? _otherHostUsedAt
            : Math.Max(_lastHostUsedAt, _otherHostUsedAt);

    /// <summary>
    /// Counts the client as a writer of this name until <see cref="OnLeaseEnded"/>, which may be long after the
    /// response to its commit. A slot of -1 stops counting it.
    /// </summary>
    internal void SetWriterSlot(int slot, long now)
    {
        if (slot == _writerSlot)
            return;
        if (slot >= 0)
            host.SharedWriteTimes.BeginWrite(slot);
        if (_writerSlot >= 0)
            host.SharedWriteTimes.EndWrite(_writerSlot, now);
        _writerSlot = slot;
    }

    /// <summary>Records the end of a lease on this host; null if that is unknown.</summary>
    internal void OnLeaseEnded(object? usedHost, long standbyStartTime, bool mayHaveWritten, long now)
    {
        if (usedHost is null || !IsLastHost(usedHost, standbyStartTime))
            (_otherHostUsedAt, _lastHost) = (Math.Max(_otherHostUsedAt, _lastHostUsedAt), usedHost);
        _lastStandbyStartTime = standbyStartTime;
        _lastHostUsedAt = now;
        if (mayHaveWritten)
            LastWriteAt = now;
        SetWriterSlot(-1, now);
    }

    /// <summary>The same address may lead to another standby by now, which has older data.</summary>
    private bool IsLastHost(object other, long standbyStartTime) =>
        ReferenceEquals(other, _lastHost) && standbyStartTime == _lastStandbyStartTime;
}
