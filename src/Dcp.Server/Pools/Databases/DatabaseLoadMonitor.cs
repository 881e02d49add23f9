using System.Collections.Concurrent;
using System.Net;
using Dcp.Server.Config;
using Dcp.Server.PoolSizing;
using Dcp.Server.Targets;
using Dcp.Server.Targets.HealthChecks;

namespace Dcp.Server.Pools;

/// <summary>
/// Polls the hosts of a database for their load, on connections of its own, while one of its pools is in use and tunes
/// its size (auto_pool_signals). The most loaded host counts, because it delays queries whatever their source. On the
/// first reactor, except for <see cref="CurrentLoad"/>.
/// </summary>
internal sealed class DatabaseLoadMonitor(PoolSet pools, Database database)
{
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromSeconds(5);

    /// <summary>
    /// The time after the last use during which the hosts are still polled. A serverless host can sleep afterwards.
    /// </summary>
    private static readonly TimeSpan s_activePeriod = TimeSpan.FromSeconds(10);

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(4);

    private readonly ConcurrentDictionary<
        EndPoint,
        (CheckMethod Method, CockroachLoad Cockroach, PostgresLoad Postgres, long SampledAt)
    > _stateByHost = new();
    private long? _queriedAt;
    private long? _usedAt;
    private bool _isQuerying;

    /// <summary>The most recently measured load. Any thread.</summary>
    internal DatabaseLoad CurrentLoad { get; private set; } = DatabaseLoad.None;

    /// <summary>Queries the hosts when the interval has elapsed. Called a few times a second.</summary>
    /// <param name="isUsed">The calling pool has been used since its last call.</param>
    internal void OnHeartbeat(bool isUsed)
    {
        var reactor = pools.Reactors[0];
        var method = EffectiveSettings.GetLoadSignalSource(database.Config);
        if (isUsed)
            _usedAt = reactor.Now;
        if (
            method.Kind == CheckKind.None
            || _usedAt is not { } usedAt
            || reactor.Elapsed(usedAt, reactor.Now) > s_activePeriod
        )
        {
            CurrentLoad = DatabaseLoad.None;
            return;
        }

        if (_isQuerying || (_queriedAt is { } queriedAt && reactor.Clock.GetElapsedTime(queriedAt) < s_pollInterval))
            return;
        _queriedAt = reactor.Clock.GetTimestamp();
        _ = pools.Log.WatchAsync(QueryAllAsync(method), $"{database.Name} signals");
    }

    private async Task QueryAllAsync(CheckMethod method)
    {
        _isQuerying = true;
        try
        {
            var targets = pools.GetTargets(database);
            await targets.RefreshAddressesAsync();
            var loads = await Task.WhenAll(
                targets
                    .States.Where(target => target is { IsUp: true, EndPoint: not null })
                    .Select(target => QueryAsync(target, method))
            );
            // A host that does not answer is left out here. The checks notice that it is down.
            CurrentLoad = loads.MaxBy(load => load.Pressure) ?? DatabaseLoad.None;
        }
        finally
        {
            _isQuerying = false;
        }
    }

    private async Task<DatabaseLoad> QueryAsync(TargetState target, CheckMethod method)
    {
        var reactor = pools.Reactors[0];
        var endPoint = target.EndPoint!;
        var check = target.Entry.Check with
        {
            Method = method,
            Interval = s_timeout,
            Timeout = null,
            Query = PostgresLoad.Sql,
            ExpectedValue = null,
        };
        var request = DatabaseTargets.CreateCheckRequest(pools, database, target, check);
        var hostState =
            _stateByHost.TryGetValue(endPoint, out var existing) && existing.Method == method
                ? existing
                : (
                    Method: method,
                    Cockroach: new CockroachLoad(),
                    Postgres: new PostgresLoad(database.Config.AutoPoolCores),
                    SampledAt: 0L
                );
        var now = reactor.Clock.GetTimestamp();
        DatabaseLoad? load;
        string? problem;
        if (method.Kind == CheckKind.Http)
        {
            var (page, failure) = await StatusVarsRequest.RunAsync(request);
            load = page is null
                ? null
                : hostState.Cockroach.Compute(
                    page,
                    hostState.SampledAt == 0 ? 0 : reactor.Clock.GetElapsedTime(hostState.SampledAt, now).TotalSeconds
                );
            problem = failure?.Info;
        }
        else
        {
            var result = await QueryCheck.RunAsync(request);
            load = result.Passed ? hostState.Postgres.Parse(result.Info) : null;
            problem = result.Info;
        }

        _stateByHost[endPoint] = hostState with { SampledAt = load is null ? 0 : now };
        return load is null
            ? new DatabaseLoad(0, $"{target.Name}: {problem}")
            : load with
            {
                Text = $"{target.Name}: {load.Text}",
            };
    }
}
