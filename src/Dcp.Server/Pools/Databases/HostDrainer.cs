using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>Applies the <see cref="DrainDecision"/> of each host to its servers. Any thread.</summary>
internal static class HostDrainer
{
    /// <summary>Long enough to be no limit.</summary>
    private static readonly TimeSpan s_unlimitedLifetime = TimeSpan.FromDays(365);

    /// <summary>
    /// Applies the new state of the hosts to all their servers. Waiting clients may get a server on the changed host,
    /// if it can be used.
    /// </summary>
    internal static void Run(Database database, TargetState? changedTarget = null)
    {
        if (database.Targets is not { } targets)
            return;
        foreach (var standby in database.ReadStandbys?.Databases ?? [])
            Run(standby, changedTarget);
        var states = targets.States;
        var (wasSuspect, isSuspect) = (database.HasSuspectHost, false);
        foreach (var target in states)
        {
            var decision = DrainDecision.Decide(target, states, database.Config.SessionAttrs);
            isSuspect |= decision.Action == DrainAction.Suspect;
            if (decision.Action is not (DrainAction.Drain or DrainAction.Abort))
                continue;
            // Any other node can run a silent node's requests. A silent primary may only be slow, so it is not aborted.
            var shouldAbort =
                decision.Action == DrainAction.Abort
                || (target is { IsNotResponding: true, IsHealthy: false } && !database.Config.Dialect.HasStandbys);
            foreach (var pool in database.Pools.All)
                pool.DrainTarget(target, decision.Reason!, shouldAbort);
        }

        database.HasSuspectHost = isSuspect;
        foreach (var pool in database.Pools.All)
        {
            if (wasSuspect || isSuspect)
                pool.Settings = GetSettings(pool, isSuspect);
            if (changedTarget is { IsAvailable: true })
                pool.ClearLoginFailure();
        }
    }

    /// <summary>
    /// Settings for servers of a host that is down and has no substitute. They are checked before a client gets them,
    /// and none is closed because of its age, as no other could be opened.
    /// </summary>
    private static PoolerSettings GetSettings(Pool pool, bool isSuspect)
    {
        var settings = pool.PoolSet.Registry.GetSettings(pool.Database, pool.User);
        return isSuspect
            ? settings with
            {
                ServerCheckQuery = settings.EffectiveCheckQuery is null ? "<empty>" : settings.ServerCheckQuery,
                ServerCheckDelay = TimeSpan.Zero,
                ServerIdleTimeout = TimeSpan.Zero,
                ServerLifetime = s_unlimitedLifetime,
            }
            : settings;
    }
}
