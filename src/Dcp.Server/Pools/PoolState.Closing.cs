using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <content>
/// Servers that have to go although no client has given them back.
/// </content>
internal sealed partial class PoolState
{
    /// <summary>
    /// Handles an idle server that was lost or sent something that it may not. The decision may have a pause before a
    /// server is opened for the minimum. It is Wait if a client has just taken the server, and will notice the error.
    /// </summary>
    internal PoolDecision LostWhileIdle(PooledServer server, string reason, long now)
    {
        if (server.State != ServerState.Idle)
            return PoolDecision.Wait("it is in use");
        Move(server, ServerState.Active);

        // A server that closes soon after its login is probably followed by others: without a pause, forever.
        var pause = _time.Ticks(LoginPauses.First);
        if (server.HasServed || now - server.ConnectedAt >= pause)
            return PoolDecision.Close(server, reason);
        _minimumAt = now + pause;
        return PoolDecision.Close(server, reason) with { Pause = LoginPauses.First };
    }

    /// <summary>Decides which servers to close because they are too old, too many, or were idle for too long.</summary>
    /// <param name="hasClients">The pool has clients, waiting or not.</param>
    internal IReadOnlyList<PoolDecision> Care(long now, bool hasClients)
    {
        Overload.Care(now);
        List<PoolDecision> closing = [];
        var idleTimeout = _time.Ticks(_settings.ServerIdleTimeout);
        foreach (var server in _shared.Idle)
        {
            if (ReasonToClose(server, now, closing.Count) is { } reason)
            {
                closing.Add(PoolDecision.Close(server, reason));
                if (reason == PoolReason.LifetimeOver)
                    break;
            }
            else if (idleTimeout > 0 && Open - closing.Count > _terms.Minimum && now - server.IdleSince >= idleTimeout)
            {
                closing.Add(PoolDecision.Close(server, PoolReason.IdleForLong));
            }
        }

        foreach (var decision in closing)
            Move(decision.Server!, ServerState.Active);
        UnusedSince = hasClients || Servers.Any() ? null : UnusedSince ?? now;
        return closing;
    }

    /// <summary>
    /// Marks all servers, or those of one target, to be closed. Returns the idle ones, which are closed now. The others
    /// are closed when they come back.
    /// </summary>
    internal IReadOnlyList<PooledServer> Leave(Member? member, string reason)
    {
        RespondedAt = long.MinValue;
        foreach (var server in Servers)
        {
            if (member is null || ReferenceEquals(server.Member, member))
                server.CloseNeeded ??= reason;
        }

        return RemoveIdle(member);
    }

    /// <summary>Removes and returns the idle servers, of one target or of all.</summary>
    internal IReadOnlyList<PooledServer> RemoveIdle(Member? member = null)
    {
        PooledServer[] idle =
        [
            .. _shared.Idle.Where(server => member is null || ReferenceEquals(server.Member, member)),
        ];
        foreach (var server in idle)
            Move(server, ServerState.Active);
        return idle;
    }

    /// <summary>Removes the server that has been idle longest, to be closed. Null if none is idle.</summary>
    internal PooledServer? Evict(string reason)
    {
        if (_shared.IdleEnd(first: true) is not { } oldest)
            return null;
        oldest.CloseNeeded ??= reason;
        Move(oldest, ServerState.Active);
        return oldest;
    }

    /// <summary>
    /// Moves a server away from a target that has more than its share: closes an idle one now, or marks a busy one to
    /// be closed later. Another is opened on the target that lacks it. Null if there is none.
    /// </summary>
    internal PoolDecision? MoveOne(Member from, bool onlyIdle)
    {
        var there = Servers.Where(server => ReferenceEquals(server.Member, from)).ToList();
        if (there.Find(server => server.State == ServerState.Idle) is { } idle)
        {
            idle.CloseNeeded = PoolReason.Moved;
            Move(idle, ServerState.Active);
            return PoolDecision.Close(idle, PoolReason.Moved);
        }

        if (onlyIdle || there.Find(server => server.CloseNeeded is null) is not { } busy)
            return null;
        busy.CloseNeeded = PoolReason.Moved;
        return PoolDecision.Wait("it is in use");
    }
}
