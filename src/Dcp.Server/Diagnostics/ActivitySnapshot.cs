using Dcp.Server.Targets;

namespace Dcp.Server.Diagnostics;

/// <summary>The sessions of one host of a database, as pg_stat_activity showed them. Immutable.</summary>
/// <param name="Timestamp">The time before the probe, as a timestamp.</param>
internal sealed record ActivitySnapshot(TargetState? Host, long Timestamp)
{
    /// <summary>The reason why the database could not be asked; null if it has answered.</summary>
    internal string? Failure { get; init; }

    /// <summary>The failure is that the database did not answer in time.</summary>
    internal bool IsTimeout { get; init; }

    /// <summary>The mean number of statements that use CPU or disk, of all sessions that the user may see.</summary>
    internal double MeanActive { get; init; }

    /// <summary>The mean number of the pool's statements that wait for a lock.</summary>
    internal double MeanBlocked { get; init; }

    /// <summary>The pool's statement that was seen running most often; null if none was.</summary>
    internal string? TopStatement { get; init; }

    /// <summary>The pool's statement that was seen waiting for a lock most often; null if none was.</summary>
    internal string? TopBlockedStatement { get; init; }

    /// <summary>The sessions at the end of the probe, by process.</summary>
    internal IReadOnlyDictionary<int, Backend> Backends { get; init; } = new Dictionary<int, Backend>();

    /// <summary>The session of a client's server; null if the client has done something else since.</summary>
    internal Backend? FindBackend(ServerHolder holder)
    {
        if (
            !ReferenceEquals(holder.Host, Host)
            || holder.Since > Timestamp
            || !Backends.TryGetValue(holder.ProcessId, out var backend)
        )
            return null;

        // Between transactions, the last statement may be one of dcp's own probes.
        return holder.Use == ServerUse.Pinned ? backend with { Statement = null } : backend;
    }

    /// <summary>The process at the head of the chain of locks that this one waits in; null if it is in none.</summary>
    internal int? FindRootBlocker(Backend backend)
    {
        int? blocker = null;
        HashSet<int> seen = [backend.ProcessId];
        for (var next = backend; next?.Blockers is [var first, ..] && seen.Add(first); )
            (blocker, next) = (first, Backends.GetValueOrDefault(first));
        return blocker;
    }
}

/// <summary>A session of the database.</summary>
/// <param name="State">PostgreSQL's word; null for another user's session, which it hides.</param>
/// <param name="Duration">The time in this state.</param>
/// <param name="Statement">The present or last statement without its values; null if it is hidden.</param>
/// <param name="Blockers">The processes whose locks it waits for.</param>
internal sealed record Backend(
    int ProcessId,
    string Application,
    string? State,
    TimeSpan Duration,
    string? Statement,
    int[] Blockers
);
