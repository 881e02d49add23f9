namespace Dcp.Bench.Cores;

/// <summary>A number of transactions shared by the clients of one reactor. Use it only on that reactor.</summary>
internal sealed class CoresQuota(long transactions)
{
    private readonly TaskCompletionSource _done = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private long _remaining = transactions;

    /// <summary>Completes when the quota is used up.</summary>
    internal Task Done => _done.Task;

    /// <summary>Returns false if the quota is used up.</summary>
    internal bool TryBegin()
    {
        if (_remaining == 0)
            return false;
        if (--_remaining == 0)
            _done.TrySetResult();
        return true;
    }

    /// <summary>Aborts the run, because the cost of failed transactions is meaningless.</summary>
    internal void Fail(string reason) => _done.TrySetException(new BenchException(reason));
}
