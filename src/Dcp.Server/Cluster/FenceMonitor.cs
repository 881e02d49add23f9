using Dcp.Server.Cluster.SharedLimits;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Cluster;

/// <summary>
/// While a node has no contact, asks the fencing service whether the node is off. Its connections are then free. On the
/// group's thread, except for the query itself.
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
            || !ledger.InDoubt.Any()
            || clock.GetTimestamp() < _nextQueryAt
        )
            return;
        _isQuerying = true;
        _ = log.WatchAsync(QueryAsync(ledger.ViewId), "cluster");
    }

    /// <param name="view">The membership at the time of the query. The answer is only valid for this one.</param>
    private async Task QueryAsync(long view)
    {
        IReadOnlyCollection<string> fenced = [];
        try
        {
            using CancellationTokenSource limit = new(s_timeout, clock);
            fenced = await findFencedNodes!(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The next attempt follows later.
        }
        finally
        {
            link.Post(() => OnResult(view, fenced));
        }
    }

    private void OnResult(long view, IReadOnlyCollection<string> fenced)
    {
        _isQuerying = false;
        _nextQueryAt = clock.GetTimestamp() + (long)(s_interval.TotalSeconds * clock.TimestampFrequency);
        foreach (var node in ledger.InDoubt.ToList())
        {
            if (!fenced.Contains(nodes.GetName(node)))
                continue;
            log.Note($"cluster: {nodes.GetName(node)} is powered off; its share of the limits is released");
            ledger.OnNodeOff(node, view);
        }
    }
}
