using System.Runtime.CompilerServices;
using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>Chooses the idle server for a client, and begins the checks that it needs. Under the pool's lock.</summary>
internal sealed class IdleServerSelector(ServerLists servers, TaintMatcher matcher, IPoolConstraints constraints)
{
    private long _checkDelay;
    private bool _isRoundRobin;

    /// <summary>From this time on, the database is checked for changes before a client gets a server.</summary>
    internal long OverdueAt { get; set; } = long.MaxValue;

    internal void Configure(PoolerSettings settings, PoolTime time)
    {
        _isRoundRobin = settings.ServerRoundRobin;
        _checkDelay = settings.EffectiveCheckQuery is null
            ? long.MaxValue
            : time.ToClockTicks(settings.ServerCheckDelay);
    }

    /// <summary>The server has to be checked before a client gets it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool IsStale(PooledServer server, Waiter client, long now) =>
        (now >= OverdueAt && !client.IsInternal) || NeedsCheck(server, now);

    /// <summary>The server has to run server_check_query before a client gets it.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool NeedsCheck(PooledServer server, long now) =>
        now - server.IdleSince >= _checkDelay && (server.State == ServerState.Idle || server.IsBeingChecked);

    /// <summary>
    /// An idle server that fits, preferably one on the client's reactor that needs no check. With round robin it is the
    /// next in turn, except while a pool waits for a slot: no server would then stay idle for long enough to be lent.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal PooledServer? Find(Waiter client, long now)
    {
        if (servers.IdleCount == 0)
            return null;

        var rotates = _isRoundRobin && !constraints.IsContended;
        var found = rotates && client.PreferredServerId == 0 ? null : servers.FindIdleFor(client);
        if (found is null || IsStale(found, client, now))
            found = servers.PeekIdle(rotates);
        return client.Tolerations is null ? found : matcher.FindIdle(client, found, now);
    }

    /// <summary>Checks an idle server whose taints for this client are unknown; null if there is none.</summary>
    internal PoolDecision? TryBeginProbe(Waiter client)
    {
        if (matcher.FindUnprobed(client) is not { } server)
            return null;

        server.Taints.SettingsToProbe = client.Tolerations!.TestedSettings;
        return BeginCheck(server, "its taints are unknown");
    }

    internal PoolDecision BeginCheck(PooledServer server, string reason)
    {
        server.BeginCheck();
        servers.Move(server, ServerState.Tested);
        return new PoolDecision(PoolAction.Check, reason, server);
    }
}
