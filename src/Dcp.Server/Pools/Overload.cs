namespace Dcp.Server.Pools;

/// <summary>
/// The overload of a pool. It begins with <see cref="WastedWork"/>, and ends when clients no longer time out. Under the
/// pool's lock.
/// </summary>
internal sealed class Overload(WaitingLine waiting, PoolTime time)
{
    private readonly WastedWork _waste = new(time);

    /// <summary>The last time at which a client has timed out during an overload.</summary>
    private long _timedOutAt;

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
        _waste.AddSuccess(Math.Max(0, now - lentAt));
        Evaluate(servers, now);
    }

    /// <summary>Notes that a client has given up a request that was still in the queue.</summary>
    internal void OnLeftQueue(Waiter client, long now)
    {
        GivenUp = new GivenUp(GivenUp.Count + 1, GivenUp.Waited + now - client.Since, client.Application);
        // A client that gives up much earlier has other reasons.
        if (waiting.Order is { Timeout: var timeout } && now - client.Since >= timeout - (timeout / 4))
            _timedOutAt = now;
    }

    /// <summary>
    /// Notes a request that was refused after queue_timeout. It counts as wasted, because the operator has declared
    /// such a wait to be too long.
    /// </summary>
    internal void OnRefused(Waiter client, int servers, long now)
    {
        OnLeftQueue(client, now);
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
            OnLeftQueue(client, now);
        if (waiting.Count == 0)
            return;
        _waste.AddAbandoned(waited, duration);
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

    /// <summary>Returns to first come, first served if the overload is over. Called a few times a second.</summary>
    internal void Care(long now)
    {
        if (waiting.Order is not { } order || (MayShed && now - _timedOutAt < 2 * order.Timeout))
            return;
        foreach (var client in waiting.All)
            order.Remove(client);
        waiting.Order = null;
    }

    private void Evaluate(int servers, long now)
    {
        if (_waste.Evaluate(servers, now) is { } timeout && MayShed)
            Shed(timeout, now);
    }

    private void Shed(long timeout, long now)
    {
        if (waiting.Order is null)
        {
            waiting.Order = new OverloadOrder(time, now);
            foreach (var client in waiting.All.OrderBy(client => client.Number))
                waiting.Order.Add(client);
        }

        (waiting.Order.Timeout, _timedOutAt) = (timeout, now);
    }
}

/// <summary>The total of the requests that clients have given up.</summary>
/// <param name="Waited">The sum of their waits, in ticks of the clock.</param>
/// <param name="Application">The application of the last one.</param>
internal readonly record struct GivenUp(long Count, long Waited, string? Application);
