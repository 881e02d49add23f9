using Dcp.Server.Cluster.Budgets;
using Dcp.Server.Metrics;

namespace Dcp.Server.Cluster;

/// <summary>
/// While a node has no contact, asks the fencing service whether the node is off. Its connections are then free. On the
/// group's thread, except for the question itself.
/// </summary>
internal sealed class OffWatch(
    BudgetBook book,
    IGroupLink link,
    NodeTable nodes,
    Func<CancellationToken, Task<IReadOnlyCollection<string>>>? ask,
    TimeProvider clock,
    PoolerLog log
)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(5);

    private bool _isAsking;
    private long _next = clock.GetTimestamp();

    internal void Tick()
    {
        if (ask is null || _isAsking || !book.IsSynced || !book.InDoubt.Any() || clock.GetTimestamp() < _next)
            return;
        _isAsking = true;
        _ = log.WatchAsync(AskAsync(book.View), "cluster");
    }

    /// <param name="view">The membership at the time of the question. The answer is only valid for this one.</param>
    private async Task AskAsync(long view)
    {
        IReadOnlyCollection<string> off = [];
        try
        {
            using CancellationTokenSource limit = new(s_limit, clock);
            off = await ask!(limit.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException)
        {
            // The next attempt follows later.
        }
        finally
        {
            link.Post(() => Answered(view, off));
        }
    }

    private void Answered(long view, IReadOnlyCollection<string> off)
    {
        _isAsking = false;
        _next = clock.GetTimestamp() + (long)(s_interval.TotalSeconds * clock.TimestampFrequency);
        foreach (var node in book.InDoubt.ToList())
        {
            if (!off.Contains(nodes.NameOf(node)))
                continue;
            log.Note($"cluster: {nodes.NameOf(node)} is powered off; its share of the limits is released");
            book.ReportOff(node, view);
        }
    }
}
