using Dcp.Server.Admin;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// The last answer of the cluster's manager. It is asked again while a browser shows the page, never twice at once, and
/// no thread waits for it. Any thread.
/// </summary>
internal sealed class ClusterPoller(IClusterManager? manager, PoolerLog log, TimeProvider clock)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan s_maxAge = TimeSpan.FromSeconds(15);

    private readonly Lock _lock = new();
    private ClusterManagerState? _last;
    private long _receivedAt;
    private long? _queriedAt;
    private Task _query = Task.CompletedTask;

    /// <summary>The answer; null if there is none, or if it is too old.</summary>
    internal ClusterManagerState? GetLatest()
    {
        if (manager is null)
            return null;
        lock (_lock)
        {
            if (
                _query.IsCompleted && (_queriedAt is not { } queriedAt || clock.GetElapsedTime(queriedAt) >= s_interval)
            )
            {
                _queriedAt = clock.GetTimestamp();
                _query = log.WatchAsync(Task.Run(QueryAsync), "web: cluster");
            }

            return _last is not null && clock.GetElapsedTime(_receivedAt) < s_maxAge ? _last : null;
        }
    }

    private async Task QueryAsync()
    {
        using CancellationTokenSource timeout = new(s_timeout, clock);
        try
        {
            var state = await manager!.QueryAsync(timeout.Token).ConfigureAwait(false);
            lock (_lock)
                (_last, _receivedAt) = (state, clock.GetTimestamp());
        }
        catch (OperationCanceledException)
        {
            // The old answer expires, and the manager is asked again.
        }
    }
}
