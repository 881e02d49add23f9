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

    /// <summary>The requests that were given up so far, or refused after queue_timeout.</summary>
    internal GivenUp GivenUp { get; private set; }

    /// <summary>Notes that a client has given up its last request.</summary>
    internal void GaveUp(Waiter gone, long now)
    {
        var since = gone.Since;
        GivenUp = new GivenUp(GivenUp.Count + 1, GivenUp.Waited + now - since, gone.Application);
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

/// <summary>The total of the requests that clients have given up.</summary>
/// <param name="Waited">The sum of their waits, in ticks of the clock.</param>
/// <param name="Application">The application of the last one.</param>
internal readonly record struct GivenUp(long Count, long Waited, string? Application);
