using Dcp.Server.Targets;

namespace Dcp.Server.Session;

/// <summary>
/// The times of a client's last write, and of its last reads on each host. With reads_consistency=session, a standby
/// has to have all commits before these times. On the client's reactor.
/// </summary>
internal sealed class ReadHistory(SessionHost host)
{
    /// <summary>
    /// The host of the client's last server, with the last time of its use, and that of other hosts (timestamps). A
    /// CockroachDB cluster is one host for all requests except follower reads.
    /// </summary>
    private object? _host;
    private long _here = Progress.Never;
    private long _elsewhere = Progress.Never;

    /// <summary>The place in <see cref="SharedWrites"/> that counts the client as a writer; -1 for none.</summary>
    private int _writesAs = -1;

    internal long WroteAt { get; private set; } = Progress.Never;

    /// <summary>The last write of the client, or of another one with its name.</summary>
    /// <param name="now">The answer while one of them may be writing.</param>
    internal long Written(int name, long now) =>
        name < 0 ? WroteAt
        // During a takeover, clients of the other process may write under the same name.
        : host.Pools.IsDeparting || host.CancelAtPredecessor is not null ? now
        : Math.Max(WroteAt, host.SharedWrites.LastOf(name) ?? now);

    /// <summary>The last time at which the client has seen the data of another host than this.</summary>
    internal long SeenOutside(Member standby) =>
        ReferenceEquals(standby, _host) ? _elsewhere : Math.Max(_here, _elsewhere);

    /// <summary>
    /// Counts the client as a writer of this name until <see cref="Left"/>, which may be long after the answer to its
    /// commit. -1 ends that.
    /// </summary>
    internal void WritesAs(int name, long now)
    {
        if (name == _writesAs)
            return;
        if (name >= 0)
            host.SharedWrites.Begin(name);
        if (_writesAs >= 0)
            host.SharedWrites.End(_writesAs, now);
        _writesAs = name;
    }

    /// <summary>Notes the end of a lease on this host; null if that is unknown.</summary>
    internal void Left(object? place, bool mayHaveWritten, long now)
    {
        if (place is null || !ReferenceEquals(place, _host))
            (_elsewhere, _host) = (Math.Max(_elsewhere, _here), place);
        _here = now;
        if (mayHaveWritten)
            WroteAt = now;
        WritesAs(-1, now);
    }
}
