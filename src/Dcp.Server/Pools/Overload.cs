namespace Dcp.Server.Pools;

/// <summary>
/// The overload of a pool. It begins when several clients have given up, and ends when none has for a while. Under the
/// pool's lock.
/// </summary>
internal sealed class Overload(WaitingLine waiting, PoolTime time)
{
    private readonly Patience _patience = new(time);

    /// <summary>Clients have given up lately, and others are waiting now.</summary>
    internal bool IsAcute => waiting is { Order: not null, Count: > 0 };

    /// <summary>Notes that a client has given up the request that it made at <paramref name="since"/>.</summary>
    internal void GaveUp(long since, long now)
    {
        _patience.GaveUp(now - since, now);
        if (waiting.Order is not null || !_patience.IsExhausted(now))
            return;
        OverloadOrder order = new(_patience, time, now);
        foreach (var client in waiting.All.OrderBy(client => client.Number))
            order.Add(client);
        waiting.Order = order;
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
        if (waiting.Order is not { } order || _patience.IsExhausted(now))
            return;
        foreach (var client in waiting.All)
            order.Remove(client);
        waiting.Order = null;
    }
}
