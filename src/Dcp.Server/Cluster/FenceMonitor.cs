using Dcp.Server.Cluster.SharedLimits;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Cluster;

/// <summary>
/// While a node has no contact, asks the fencing service whether the node is off. If so, its share of the connection
/// limits is released. On the group's thread, except for the query itself.
/// </summary>
internal sealed class FenceMonitor(
    BudgetLedger ledger,
    IGroupLink link,
    NodeTable nodes,
    Func<CancellationToken, Task<IReadOnlyCollection<string>>>? findFencedNodes,
    TimeProvider clock,
    PoolerLog log
)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(5);

    private bool _isQuerying;
    private long _nextQueryAt = clock.GetTimestamp();

    internal void OnTick()
    {
        if (
            findFencedNodes is null
            || _isQuerying
            || !ledger.IsSynced
            || !ledger.NodesInDoubt.Any()
            || clock.GetTimestamp() < _nextQueryAt
        )
            return;
        _isQuerying = true;
        _ = log.WatchAsync(QueryAsync(ledger.ViewId), "cluster");
    }

    /// <param name="viewId">The membership at the time of the query. The result is only valid for that
    /// membership.</param>
    private async Task QueryAsync(long viewId)
    {
        IReadOnlyCollection<string> fencedNodes = [];
        try
        {
            using CancellationTokenSource timeoutSource = new(s_timeout, clock);
            fencedNodes = await findFencedNodes!(timeoutSource.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The next attempt follows later.
        }
        finally
        {
            link.Post(() => OnResult(viewId, fencedNodes));
        }
    }

    private void OnResult(long viewId, IReadOnlyCollection<string> fencedNodes)
    {
        _isQuerying = false;
        _nextQueryAt = clock.GetTimestamp() + (long)(s_interval.TotalSeconds * clock.TimestampFrequency);
        foreach (var nodeId in ledger.NodesInDoubt.ToList())
        {
            if (!fencedNodes.Contains(nodes.GetName(nodeId)))
                continue;
            log.Note($"cluster: {nodes.GetName(nodeId)} is powered off; its share of the limits is released");
            ledger.OnNodeOff(nodeId, viewId);
        }
    }
}
