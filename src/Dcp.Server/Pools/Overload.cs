namespace Dcp.Server.Pools;

/// <summary>
/// The overload of a pool. It begins with <see cref="WastedWork"/>, and ends when clients no longer time out. Under the
/// pool's lock.
/// </summary>
internal sealed class Overload(WaitingLine waiting, PoolTime time)
{
    private readonly WastedWork _waste = new(time);
    private readonly ClientTimeout _timeout = new();

    /// <summary>Exists during an overload, whichever order the queue has.</summary>
    private OrderComparison? _comparison;

    /// <summary>The queue may change its order (load_shedding).</summary>
    internal bool MayShed { get; set; }

    /// <summary>The pool sheds load, and clients are waiting now.</summary>
    internal bool IsAcute => waiting is { Order: not null, Count: > 0 };

    /// <summary>The requests that were given up so far because of the queue, or refused after queue_timeout.</summary>
    internal GivenUp GivenUp { get; private set; }

    /// <summary>Notes that a server has come back while clients are waiting.</summary>
    /// <param name="servers">The number of the pool's servers.</param>
    internal void OnReturned(PooledServer server, int servers, long now)
    {
        if (server.LentAt is not { } lentAt)
            return;
        var duration = Math.Max(0, now - lentAt);
        _waste.AddSuccess(duration);
        _comparison?.AddServed(duration, isSuccess: true);
        Evaluate(servers, now);
    }

    /// <summary>Notes that a client has given up a request that was still in the queue.</summary>
    internal void OnLeftQueue(Waiter client, long now)
    {
        CountGivenUp(client, now);
        _comparison?.AddUnserved();
    }

    /// <summary>
    /// Notes a request that was refused after queue_timeout. It counts as wasted, because the operator has declared
    /// such a wait to be too long.
    /// </summary>
    internal void OnRefused(Waiter client, int servers, long now)
    {
        CountGivenUp(client, now);
        _waste.AddAbandoned(now - client.Since, duration: 0);
        Evaluate(servers, now);
    }

    /// <summary>Notes that a client has given up the transaction on this server. Only the first call counts.</summary>
    internal void OnAbandoned(Waiter client, PooledServer server, int servers, long now)
    {
        if (server.LentAt is not { } lentAt)
            return;
        server.LentAt = null;
        var (waited, duration) = (lentAt - client.Since, Math.Max(0, now - lentAt));
        if (waited > duration)
            CountGivenUp(client, now);
        if (waiting.Count == 0)
            return;
        _waste.AddAbandoned(waited, duration);
        // The short time of a transaction that was served too late says nothing about its duration.
        if (waited <= duration)
            _comparison?.AddServed(duration, isSuccess: false);
        Evaluate(servers, now);
    }

    /// <summary>Sets the application of a client, which may have just begun to wait.</summary>
    internal void Introduce(Waiter client, string application, bool isBackground)
    {
        var order = client.Place?.Line is null ? null : waiting.Order;
        order?.Remove(client);
        (client.Application, client.IsBackground) = (application, isBackground);
        order?.Add(client);
    }

    /// <summary>Ends an overload that is over, or chooses its better order. Called a few times a second.</summary>
    internal void Care(long now)
    {
        if (MayShed && _timeout.IsReached(now))
            _comparison?.Update(period: _timeout.Value, waiting.Count, now);
        else
            _comparison = null;
        ApplyOrder(now);
    }

    private void CountGivenUp(Waiter client, long now)
    {
        GivenUp = new GivenUp(GivenUp.Count + 1, GivenUp.Waited + now - client.Since, client.Application);
        if (_comparison is not null)
            _timeout.OnGaveUp(now - client.Since, now);
    }

    private void Evaluate(int servers, long now)
    {
        if (_waste.Evaluate(servers, now) is not { } timeout || !MayShed)
            return;
        _timeout.Set(timeout, now);
        _comparison ??= new OrderComparison(waiting.Count, now);
        ApplyOrder(now);
    }

    private void ApplyOrder(long now)
    {
        var sheds = _comparison is { PrefersArrivalOrder: false };
        if (sheds && waiting.Order is null)
        {
            waiting.Order = new OverloadOrder(_timeout, _waste, time, now);
            foreach (var client in waiting.All.OrderBy(client => client.Number))
                waiting.Order.Add(client);
        }
        else if (!sheds && waiting.Order is { } order)
        {
            foreach (var client in waiting.All)
                order.Remove(client);
            waiting.Order = null;
        }
    }
}

/// <summary>The total of the requests that clients have given up.</summary>
/// <param name="Waited">The sum of their waits, in ticks of the clock.</param>
/// <param name="Application">The application of the last one.</param>
internal readonly record struct GivenUp(long Count, long Waited, string? Application);
