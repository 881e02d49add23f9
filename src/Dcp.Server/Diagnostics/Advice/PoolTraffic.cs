using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Sql;

namespace Dcp.Server.Diagnostics;

/// <summary>A connected client that still has the modes from before a reload.</summary>
internal sealed record OldModeClient(Pool Pool, bool IsUntracked);

/// <summary>One observed pool, with its clients and servers as they are now, whatever the configuration says.</summary>
internal sealed class PoolTraffic
{
    internal PoolTraffic(
        SessionHost host,
        DatabaseConfig entry,
        IGrouping<ObservedPool, ObservedApplication> applications,
        ILookup<Pool, OldModeClient> oldClients
    )
    {
        var (registry, config) = (host.Registry, host.Registry.Config);
        (Observed, Applications, Settings) = (
            applications.Key,
            applications,
            config.GetSettings(entry, applications.Key.User)
        );
        UserOverrides = config.FindUser(Observed.User)?.Overrides ?? EntryOverrides.None;
        Pool[] pools = [.. registry.Find(entry.Name)?.AllPools.Where(pool => pool.User.Name == Observed.User) ?? []];
        OldClientCount = pools.Sum(pool => oldClients[pool].Count());
        IgnoresState =
            Settings.PoolMode != PoolMode.Session
            && applications.Any(application =>
                config.GetSettings(entry, application.User).SessionStateMode == SessionStateMode.Ignore
            );
        IsUntracked =
            IgnoresState
            || pools.Any(pool =>
                oldClients[pool].Any(client => client.IsUntracked)
                || pool.Snapshot()
                    .Servers.Any(server => server.HasServed && server.ConnectedAt <= Observed.UntrackedUntil)
            );

        StateAdvice[] state =
        [
            .. from application in applications
            from use in application.Uses
            select StateAdvice.For(application, use, Settings, IsUntracked) into item
            orderby item.Outcome, item.Label, item.Use.Name
            select item,
        ];
        State = state.ToLookup(item => item.Application);
        var missesClients =
            host.CancelInOldProcess is not null
            || pools
                .SelectMany(pool => pool.Snapshot().Servers)
                .Any(server => server is { Kind: ServerKind.Dedicated or ServerKind.Inherited, IsReplication: false });
        Advice = PoolAdvice.For(
            Observed.Concurrency,
            Settings,
            Array.Exists(state, item => item.Outcome == StateOutcome.Limit),
            missesClients
        );
    }

    internal ObservedPool Observed { get; }

    internal IEnumerable<ObservedApplication> Applications { get; }

    internal PoolerSettings Settings { get; }

    /// <summary>The keys of the user's entry in [users], which win over those of the database.</summary>
    internal EntryOverrides UserOverrides { get; }

    internal int OldClientCount { get; }

    /// <summary>The configuration lets clients leave state on shared servers.</summary>
    internal bool IgnoresState { get; }

    /// <summary>Such a configuration applies, or clients or servers from one remain.</summary>
    internal bool IsUntracked { get; }

    internal ILookup<ObservedApplication, StateAdvice> State { get; }

    /// <summary>The advice if the pool had the entry to itself.</summary>
    internal PoolAdvice Advice { get; }
}
