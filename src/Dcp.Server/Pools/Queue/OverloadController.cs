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

/// <summary>
/// Estimates the time after which a pool's clients give up during an overload. Times are in ticks of the clock. Under
/// the pool's lock.
/// </summary>
/// <remarks>
/// Wasted work shows that the estimate is too short. Nothing shows that it is too long, as after a stall in which
/// clients with long timeouts gave up too. Those would keep timing out, although FIFO order would serve them. So the
/// estimate is lowered from time to time if most clients give up sooner.
/// </remarks>
internal sealed class OverloadTimeout
{
    private long _setAt;
    private long _lastTimeoutAt;

    /// <summary>The number of clients that have given up at about the timeout or later, since it was set.</summary>
    private int _timeoutCount;

    /// <summary>The number of those that have given up much sooner, and the sum of their waits.</summary>
    private (int Count, long TotalWait) _earlyAbandons;

    internal long Value { get; private set; }

    /// <summary>A client that has waited longer than this evidently has a longer timeout than the others.</summary>
    internal long LongWaitThreshold => Value + (Value / 16);

    /// <summary>Clients have timed out lately, so the overload continues.</summary>
    internal bool HasRecentTimeouts(long now) => now - _lastTimeoutAt < 2 * Value;

    /// <summary>Records that a client has given up this long after its request.</summary>
    internal void OnAbandoned(long waitTime, long now)
    {
        if (waitTime < Value - (Value / 4))
        {
            _earlyAbandons = (_earlyAbandons.Count + 1, _earlyAbandons.TotalWait + waitTime);
            return;
        }

        (_lastTimeoutAt, _timeoutCount) = (now, _timeoutCount + 1);
        if (now - _setAt >= 3 * Value)
            Set(_earlyAbandons.Count > _timeoutCount ? _earlyAbandons.TotalWait / _earlyAbandons.Count : Value, now);
    }

    internal void Set(long value, long now) =>
        (Value, _setAt, _lastTimeoutAt, _timeoutCount, _earlyAbandons) = (value, now, now, 0, default);
}
