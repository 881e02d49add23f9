using Dcp.Server.Admin;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// Caches the cluster manager's state. It is refreshed in the background, one query at a time, while a browser shows
/// the page. Any thread.
/// </summary>
internal sealed class ClusterPoller(IClusterManager? manager, PoolerLog log, TimeProvider clock)
{
    private static readonly TimeSpan s_refreshInterval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private ClusterManagerState? _lastState;
    private long _receivedAt;
    private long? _queriedAt;
    private Task _queryTask = Task.CompletedTask;

    /// <summary>The cached state; null if there is none, or if it is too old.</summary>
    internal ClusterManagerState? GetLatest()
    {
        if (manager is null)
            return null;
        lock (_lock)
        {
            if (
                _queryTask.IsCompleted
                && (_queriedAt is not { } queriedAt || clock.GetElapsedTime(queriedAt) >= s_refreshInterval)
            )
            {
                _queriedAt = clock.GetTimestamp();
                _queryTask = log.WatchAsync(Task.Run(QueryAsync), "web: cluster");
            }

            return _lastState is not null && clock.GetElapsedTime(_receivedAt) < s_maxAge ? _lastState : null;
        }
    }

    private async Task QueryAsync()
    {
        using CancellationTokenSource timeout = new(s_timeout, clock);
        try
        {
            var state = await manager!.QueryAsync(timeout.Token).ConfigureAwait(false);
            lock (_lock)
                (_lastState, _receivedAt) = (state, clock.GetTimestamp());
        }
        catch (OperationCanceledException)
        {
            // Timed out. The cached state expires, and the manager is queried again.
        }
    }
}
