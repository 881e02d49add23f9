using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// A hub's notifications on their way to the clients' reactors, in order and one slice at a time. While they pile up,
/// the listening connection is not read, so the rest waits in the database. For the hub's reactor.
/// </summary>
internal sealed class NotificationDispatcher(Reactor reactor, IReadOnlyList<Reactor> reactors)
{
    private const int MaxQueuedBytes = 256 * 1024;
    private const int MaxRunBytes = 16 * 1024;

    /// <summary>The work of one slice, in bytes to be copied. Waking a client and sending to it count too.</summary>
    private const int SliceCost = 256 * 1024,
        CostPerClient = 2 * 1024;

    private readonly Queue<Run> _runs = [];

    /// <summary>The last run, until its delivery begins.</summary>
    private Run? _openRun;
    private int _nextRecipient;
    private int _queuedBytes;

    /// <summary>The number of posted steps that must finish before the next slice.</summary>
    private int _pendingCount;
    private bool _isPaused;

    /// <summary>The listening connection; null if there is none.</summary>
    internal Connection? Source { get; set; }

    /// <summary>Grows for as long as notifications arrive faster than they are delivered. Any thread.</summary>
    internal long BacklogCount { get; private set; }

    /// <summary>Any thread.</summary>
    internal bool IsPaused => Volatile.Read(ref _isPaused);

    internal void Add(Subscription[] recipients, SharedNotification notification)
    {
        if (_openRun is not { Size: < MaxRunBytes } || _openRun.Recipients != recipients)
            Enqueue(_openRun = new Run(recipients, null));
        _openRun.Notifications.Add(notification);
        _openRun.Size += notification.Size;
        if ((_queuedBytes += notification.Size) <= MaxQueuedBytes)
            return;
        BacklogCount++;
        Source?.HoldInput(true);
    }

    /// <summary>Adds an action for the clients' reactors, in its place among the notifications.</summary>
    internal void Add(Subscription[] recipients, Action<Subscription> action)
    {
        _openRun = null;
        Enqueue(new Run(recipients, action));
    }

    internal void SetPaused(bool isPaused)
    {
        Volatile.Write(ref _isPaused, isPaused);
        Schedule();
    }

    private void Enqueue(Run run)
    {
        _runs.Enqueue(run);
        Schedule();
    }

    private void Schedule()
    {
        if (_pendingCount > 0)
            return;
        _pendingCount = 1;
        reactor.Post(OnStepFinished);
    }

    private void OnStepFinished()
    {
        if (--_pendingCount > 0 || _isPaused || _runs.Count == 0)
            return;
        foreach (var deliveries in TakeSlice().GroupBy(delivery => delivery.Recipient.Reactor.Index))
        {
            _pendingCount++;
            reactors[deliveries.Key]
                .Post(() =>
                {
                    foreach (var (recipient, run) in deliveries)
                        run.Deliver(recipient);
                    reactor.Post(OnStepFinished);
                });
        }

        if (_queuedBytes <= MaxQueuedBytes / 2)
            Source?.HoldInput(false);
    }

    private List<(Subscription Recipient, Run Run)> TakeSlice()
    {
        List<(Subscription, Run)> slice = [];
        for (var cost = 0; cost < SliceCost && _runs.TryPeek(out var run); )
        {
            if (run == _openRun)
                _openRun = null;
            if (_nextRecipient < run.Recipients.Length)
            {
                slice.Add((run.Recipients[_nextRecipient++], run));
                cost += CostPerClient + run.Size;
            }
            else
            {
                _queuedBytes -= _runs.Dequeue().Size;
                _nextRecipient = 0;
            }
        }

        return slice;
    }

    /// <summary>An action, or consecutive notifications that each recipient gets in one packet.</summary>
    private sealed class Run(Subscription[] recipients, Action<Subscription>? action)
    {
        internal Subscription[] Recipients => recipients;

        internal List<SharedNotification> Notifications { get; } = [];

        internal int Size { get; set; }

        internal void Deliver(Subscription recipient)
        {
            action?.Invoke(recipient);
            foreach (var notification in Notifications)
                recipient.OnHubNotification(notification);
        }
    }
}
