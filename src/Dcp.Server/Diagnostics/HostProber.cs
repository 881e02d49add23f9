using System.Net;
using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// Finds out whether a database's host still responds, when its pool has stalled or its check has timed out, and until
/// an unreachable one is back. The probe is a request for encryption, which takes none of the database's connections.
/// On the first reactor.
/// </summary>
internal sealed class HostProber(PoolSet pools)
{
    internal static readonly TimeSpan Timeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_probeInterval = TimeSpan.FromSeconds(2);

    /// <summary>The probes by address. Hundreds of entries may share a host, and one probe serves them all.</summary>
    private readonly Dictionary<EndPoint, Probe> _probes = [];

    /// <summary>The databases that have had a probe since they stalled.</summary>
    private readonly HashSet<Database> _probedDatabases = [];

    private readonly Reactor _reactor = pools.Reactors[0];

    /// <summary>dcp does not know yet whether a host of this database responds.</summary>
    internal bool IsProbing(Database database) =>
        !_probedDatabases.Contains(database)
        && _probes.Values.Any(probe => !probe.IsDone && probe.Targets.Any(entry => entry.Database == database));

    /// <summary>Called once a second.</summary>
    /// <param name="stalledDatabases">The databases whose clients wait while no statement finishes.</param>
    internal void Sample(IReadOnlySet<Database> stalledDatabases)
    {
        _probedDatabases.IntersectWith(stalledDatabases);
        foreach (var (endPoint, probe) in _probes)
        {
            if (probe.IsDone && _reactor.Elapsed(probe.StartedAt, _reactor.Now) >= s_probeInterval)
                _probes.Remove(endPoint);
        }

        foreach (var database in pools.Registry.Databases)
        {
            var targets = database.Targets?.States ?? [];
            for (var i = 0; i < targets.Count; i++)
            {
                if (
                    targets[i] is { EndPoint: { } endPoint } target
                    && IsSuspect(target, stalledDatabases.Contains(database))
                )
                    StartOrJoinProbe(endPoint, database, target);
            }
        }
    }

    private static bool IsSuspect(TargetState target, bool isStalled) =>
        target.AdminState != AdminState.Maint
        && (
            // A host that its health checks mark down needs no probe: they will detect its recovery.
            (target.UnreachableReason is not null && target.IsHealthy)
            || (target.ConnectionCount > 0 && (isStalled || target.Health?.Report.LastResult is { IsTimeout: true }))
        );

    private void StartOrJoinProbe(EndPoint endPoint, Database database, TargetState target)
    {
        var isNew = !_probes.TryGetValue(endPoint, out var probe);
        probe ??= _probes[endPoint] = new Probe(_reactor.Now);
        probe.Targets.Add((database, target));
        if (isNew)
            _ = pools.Log.WatchAsync(RunAsync(endPoint, probe), "host probe");
    }

    private async Task RunAsync(EndPoint endPoint, Probe probe)
    {
        var (host, failure) = await HostConnection.OpenAsync(
            _reactor,
            endPoint,
            pools.RoundTrips.Get(endPoint),
            new SharedDeadline(_reactor.Clock, TimeLimit.PlusRoundTrips(Timeout))
        );
        using (host)
        {
            if (host is not null)
            {
                // After a request for TLS, PostgreSQL would log the missing handshake.
                FrontendMessages.WriteGssEncRequest(host.Connection);
                host.ExpectResponse();
                host.Send();
                while (host.Connection.Input.IsEmpty && await host.WaitAsync()) { }
                failure = host.Connection.Input.IsEmpty && host.IsExpired ? host.NoResponseFailure("L7") : null;
            }
        }

        probe.IsDone = true;
        foreach (var (database, target) in probe.Targets)
        {
            // Otherwise, the problem of a database without clients or checks would outlast its outage.
            if (failure is null && target is { UnreachableReason: not null, IsHealthy: true })
                database.Outage.EndProblem(pools, database);
            if (failure is { IsTimeout: true })
                target.SetNotResponding();
            else
                target.SetUnreachable(failure?.Info);
            _probedDatabases.Add(database);
            if (target is { IsNotResponding: true, IsHealthy: false })
                HostDrainer.Run(database);
        }
    }

    private sealed record Probe(long StartedAt)
    {
        internal HashSet<(Database Database, TargetState Target)> Targets { get; } = [];

        internal bool IsDone { get; set; }
    }
}
