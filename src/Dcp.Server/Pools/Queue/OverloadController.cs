namespace Dcp.Server.Pools;

/// <summary>
/// Controls a pool's load shedding. An overload begins when <see cref="WastedWorkDetector"/> detects one, and ends when
/// clients no longer time out. Under the pool's lock.
/// </summary>
internal sealed class OverloadController(WaitQueue queue, PoolTime time)
{
    private readonly WastedWorkDetector _wasteDetector = new(time);
    private readonly OverloadTimeout _clientTimeout = new();

    /// <summary>Exists during an overload, whichever order the queue has.</summary>
    private SheddingEvaluator? _evaluator;

    /// <summary>The queue may change its order (load_shedding).</summary>
    internal bool CanShed { get; set; }

    /// <summary>The pool sheds load, and clients are waiting now.</summary>
    internal bool IsShedding => queue is { OverloadOrder: not null, SharedCount: > 0 };

    /// <summary>The requests that were given up so far because of the queue, or rejected after queue_timeout.</summary>
    internal AbandonedRequests AbandonedRequests { get; private set; }

    /// <summary>Records that a server has come back while clients are waiting.</summary>
    /// <param name="serverCount">The number of the pool's servers.</param>
    internal void OnServerReturned(PooledServer server, int serverCount, long now)
    {
        if (server.LeasedAt is not { } leasedAt)
            return;
        var duration = Math.Max(0, now - leasedAt);
        _wasteDetector.AddSuccess(duration);
        _evaluator?.AddServed(duration, isSuccess: true);
        Evaluate(serverCount, now);
    }

    /// <summary>Records that a client has given up a request that was still in the queue.</summary>
    internal void OnLeftQueue(Waiter client, long now)
    {
        if (client.HasGivenUp)
            return;
        client.HasGivenUp = true;
        RecordAbandoned(client, now);
        _evaluator?.AddUnserved();
    }

    /// <summary>
    /// Records a request that was rejected after queue_timeout. It counts as wasted, because the operator has declared
    /// such a wait to be too long.
    /// </summary>
    internal void OnRejected(Waiter client, int serverCount, long now)
    {
        RecordAbandoned(client, now);
        _wasteDetector.AddAbandoned(now - client.WaitingSince, duration: 0);
        Evaluate(serverCount, now);
    }

    /// <summary>
    /// Records that a client has given up the transaction on this server. Only the first call counts.
    /// </summary>
    internal void OnAbandoned(Waiter client, PooledServer server, int serverCount, long now)
    {
        if (server.LeasedAt is not { } leasedAt)
            return;
        server.OnAbandoned();
        var (waitTime, duration) = (leasedAt - client.WaitingSince, Math.Max(0, now - leasedAt));
        if (waitTime > duration)
            RecordAbandoned(client, now);
        if (queue.SharedCount == 0)
            return;
        _wasteDetector.AddAbandoned(waitTime, duration);
        // The short time of a transaction that was served too late says nothing about its duration.
        if (waitTime <= duration)
            _evaluator?.AddServed(duration, isSuccess: false);
        Evaluate(serverCount, now);
    }

    /// <summary>Sets the application of a client, which may have just begun to wait.</summary>
    internal void SetApplication(Waiter client, string application, bool isBackground)
    {
        var order = client.OverloadNode?.Queue is null ? null : queue.OverloadOrder;
        order?.Remove(client);
        (client.Application, client.IsBackground) = (application, isBackground);
        order?.Add(client);
    }

    /// <summary>
    /// Ends the overload if clients no longer time out, or else re-evaluates the queue order. Called a few times a
    /// second.
    /// </summary>
    internal void OnHeartbeat(long now)
    {
        if (CanShed && _clientTimeout.HasRecentTimeouts(now))
            _evaluator?.Update(period: _clientTimeout.Value, queue.SharedCount, now);
        else
            _evaluator = null;
        ApplyOrder(now);
    }

    private void RecordAbandoned(Waiter client, long now)
    {
        AbandonedRequests = new AbandonedRequests(
            AbandonedRequests.Count + 1,
            AbandonedRequests.TotalWait + now - client.WaitingSince,
            client.Application
        );
        if (_evaluator is not null)
            _clientTimeout.OnAbandoned(now - client.WaitingSince, now);
    }

    private void Evaluate(int serverCount, long now)
    {
        if (_wasteDetector.Evaluate(serverCount, now) is not { } timeout || !CanShed)
            return;
        _clientTimeout.Set(timeout, now);
        _evaluator ??= new SheddingEvaluator(queue.SharedCount, now);
        ApplyOrder(now);
    }

    private void ApplyOrder(long now)
    {
        var shouldShed = _evaluator is { PrefersFifo: false };
        if (shouldShed && queue.OverloadOrder is null)
        {
            queue.OverloadOrder = new OverloadOrder(_clientTimeout, _wasteDetector, time, now);
            foreach (var client in queue.All.OrderBy(client => client.Sequence))
                queue.OverloadOrder.Add(client);
        }
        else if (!shouldShed && queue.OverloadOrder is { } order)
        {
            foreach (var client in queue.All)
                order.Remove(client);
            queue.OverloadOrder = null;
        }
    }
}

/// <summary>The total of the requests that clients have given up.</summary>
/// <param name="TotalWait">The sum of their waits, in ticks of the clock.</param>
/// <param name="Application">The application of the last one.</param>
internal readonly record struct AbandonedRequests(long Count, long TotalWait, string? Application);
