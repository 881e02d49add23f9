namespace Dcp.Server.Pools;

/// <summary>
/// The order of a pool's queue while clients give up. First come, first served would then serve each client just as it
/// gives up. Exists only during an overload, next to the lists of <see cref="WaitQueue"/>. Under the pool's lock.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>A client that has outlasted the timeout of the others is patient. These come first, so
/// that none waits longer than in the order of arrival. If they then time out too, the timeout is raised to
/// theirs.</item>
/// <item>Applications share the other turns equally. Those in the background get what is left.</item>
/// <item>If the queue is too long to be served in time, an application's newest client gets its turn.</item>
/// <item>Otherwise its oldest client that can still finish gets it. This ends the overload: with the newest first, a
/// fixed number of busy clients would keep some of them waiting until they give up, forever.</item>
/// </list>
/// </remarks>
internal sealed class OverloadOrder(
    OverloadTimeout timeoutEstimate,
    WastedWorkDetector wasteDetector,
    PoolTime time,
    long since
)
{
    /// <summary>Maximum number of positions that are searched for a client on the server's own reactor.</summary>
    private const int MaxSearchDistance = 16;

    private readonly long _measurePeriod = time.ToClockTicks(TimeSpan.FromMilliseconds(250));
    private readonly Dictionary<(string? Name, bool IsBackground), ApplicationQueue> _queuesByApplication = [];

    /// <summary>The applications with a client that can still be served in time. The first one is next.</summary>
    private readonly IntrusiveList<ApplicationQueue> _foregroundRotation = new();
    private readonly IntrusiveList<ApplicationQueue> _backgroundRotation = new();
    private long _measuredAt = since;
    private int _servedCount;

    /// <summary>The average time between two server assignments; 0 until it is measured.</summary>
    private long _serviceInterval;

    /// <summary>The time that a transaction may need: at least twice the average.</summary>
    private long _transactionTime;

    /// <summary>Adds a client behind the others of its application, or in front of them.</summary>
    internal void Add(Waiter client, bool atFront = false)
    {
        var key = (client.Application, client.IsBackground);
        if (!_queuesByApplication.TryGetValue(key, out var queue))
            _queuesByApplication[key] = queue = new ApplicationQueue(client.IsBackground);
        var node = client.OverloadNode ??= new ApplicationQueueNode(client);
        node.Queue = queue;
        if (atFront)
            queue.Nodes.AddFirst(node);
        else
            queue.Nodes.AddLast(node);
        if (atFront || queue.FirstViable is null)
            SetFirstViable(queue, node);
    }

    internal void Remove(Waiter client)
    {
        var node = client.OverloadNode!;
        var queue = node.Queue!;
        if (queue.FirstViable == node)
            SetFirstViable(queue, node.Next);
        queue.Nodes.Remove(node);
        node.Queue = null;
    }

    /// <summary>Counts a turn as used, so that another application is next.</summary>
    internal void Take(QueueTurn turn, int serverCount, long now)
    {
        if (turn.Application is { } queue)
        {
            GetRotation(queue).Remove(queue);
            GetRotation(queue).AddLast(queue);
        }

        if (!turn.Client.HasGivenUp)
            MeasureServiceRate(serverCount, now);
    }

    /// <summary>Finds the client that gets a free server. At least one client must be waiting.</summary>
    /// <param name="reactorIndex">Index of the server's reactor.</param>
    /// <param name="serverCount">The number of the pool's servers.</param>
    internal QueueTurn Peek(WaitQueue waitQueue, int reactorIndex, int serverCount, long now)
    {
        var oldest = waitQueue.First(ServerKind.Shared)!;
        var timeout = timeoutEstimate.Value;
        if (
            oldest.HasGivenUp
            || oldest.IsFinishingLogin
            || now - oldest.WaitingSince > timeoutEstimate.LongWaitThreshold
        )
            return new(oldest);

        // A client needs time for its transaction too.
        var maxWait = timeout - (timeout / 10) - _transactionTime;
        var isQueueShort =
            _serviceInterval > 0 && waitQueue.SharedCount * _serviceInterval < timeout && maxWait > timeout / 4;
        while ((_foregroundRotation.First ?? _backgroundRotation.First) is { } queue)
        {
            var node = isQueueShort
                ? FindOldestSince(queue, now - maxWait)
                : FindNewestSince(queue, now - (timeout / 2));
            if (node is not null)
                return new(PreferSameReactor(node, reactorIndex, 2 * serverCount, isForward: isQueueShort), queue);
        }

        return new(waitQueue.Newest!);
    }

    /// <summary>The oldest client of an application that began to wait at this time or later, or null.</summary>
    private ApplicationQueueNode? FindOldestSince(ApplicationQueue queue, long since)
    {
        var node = queue.FirstViable;
        while (node is not null && node.Client.WaitingSince < since)
            node = node.Next;
        SetFirstViable(queue, node);
        return node;
    }

    /// <summary>The newest client of an application if it began to wait at this time or later, or null.</summary>
    private ApplicationQueueNode? FindNewestSince(ApplicationQueue queue, long since)
    {
        if (queue.Nodes.Last!.Client.WaitingSince >= since)
            return queue.Nodes.Last;
        SetFirstViable(queue, null);
        return null;
    }

    /// <summary>
    /// Prefers a nearby client on the server's reactor, so that the server need not move (decision 008).
    /// </summary>
    /// <param name="maxOvertake">Maximum number of positions by which the neighbour may overtake.</param>
    private static Waiter PreferSameReactor(
        ApplicationQueueNode chosen,
        int reactorIndex,
        int maxOvertake,
        bool isForward
    )
    {
        var node = chosen;
        for (var i = 0; i < MaxSearchDistance && node is not null; i++, node = isForward ? node.Next : node.Previous)
        {
            if (Math.Abs(node.Client.Sequence - chosen.Client.Sequence) > maxOvertake)
                break;
            if (node.Client.ReactorIndex == reactorIndex)
                return node.Client;
        }

        return chosen.Client;
    }

    /// <summary>
    /// Counts a served client, and measures the service interval a few times a second. Clients that were too late by
    /// the old statistics are then judged again.
    /// </summary>
    private void MeasureServiceRate(int serverCount, long now)
    {
        if (++_servedCount < serverCount || now - _measuredAt < _measurePeriod)
            return;
        _serviceInterval = Math.Max(1, (now - _measuredAt) / _servedCount);
        _transactionTime = Math.Max(2 * serverCount * _serviceInterval, wasteDetector.MaxUsualDuration ?? 0);
        (_measuredAt, _servedCount) = (now, 0);
        foreach (var (key, queue) in _queuesByApplication)
        {
            SetFirstViable(queue, queue.Nodes.First);
            if (queue.Nodes.Count == 0)
                _queuesByApplication.Remove(key);
        }
    }

    private IntrusiveList<ApplicationQueue> GetRotation(ApplicationQueue queue) =>
        queue.IsBackground ? _backgroundRotation : _foregroundRotation;

    private void SetFirstViable(ApplicationQueue queue, ApplicationQueueNode? node)
    {
        queue.FirstViable = node;
        if (node is null)
            queue.List?.Remove(queue);
        else if (queue.List is null)
            GetRotation(queue).AddLast(queue);
    }
}

/// <param name="Application">The application that uses up its turn in an overload; otherwise null.</param>
internal readonly record struct QueueTurn(Waiter Client, ApplicationQueue? Application = null);

/// <summary>The waiting clients of one application during an overload, in the order of arrival.</summary>
internal sealed class ApplicationQueue(bool isBackground) : IntrusiveNode<ApplicationQueue>
{
    internal bool IsBackground => isBackground;

    internal IntrusiveList<ApplicationQueueNode> Nodes { get; } = new();

    /// <summary>The first client that is not known to be too late; null if there is none.</summary>
    internal ApplicationQueueNode? FirstViable { get; set; }
}

/// <summary>A client's position in an <see cref="ApplicationQueue"/>. Reused for every wait.</summary>
internal sealed class ApplicationQueueNode(Waiter client) : IntrusiveNode<ApplicationQueueNode>
{
    internal Waiter Client => client;

    internal ApplicationQueue? Queue { get; set; }
}
