using System.Buffers;
using Dcp.Net;

namespace Dcp.Server.Notifications;

/// <summary>
/// A hub's notifications on their way to the clients' reactors, in order and one slice at a time. Deliveries pause
/// while the clients' backlog is full. When notifications pile up here, the listening connection is not read, so the
/// rest waits in the database. For the hub's reactor.
/// </summary>
/// <param name="onProgress">Called after each slice, and when a pause begins or ends.</param>
internal sealed class NotificationDispatcher(
    Reactor reactor,
    IReadOnlyList<Reactor> reactors,
    HubBacklog backlog,
    Action onProgress
)
{
    private const int MaxQueuedBytes = 256 * 1024;
    private const int MaxBatchBytes = 16 * 1024;

    /// <summary>The work of one slice, in bytes to be copied. Waking a client and sending to it count too.</summary>
    private const int SliceCost = 256 * 1024,
        CostPerClient = 2 * 1024;

    private readonly Queue<Run> _runs = [];

    /// <summary>The last notifications, until their batch is full or its delivery is due.</summary>
    private readonly ArrayBufferWriter<byte> _openMessages = new();
    private (Subscription[] Recipients, string Channel)? _openBatch;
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

    /// <summary>The listening connection is not being read.</summary>
    internal bool IsInputHeld { get; private set; }

    internal void Add(Subscription[] recipients, string channel, ReadOnlySpan<byte> body)
    {
        if (_openBatch?.Recipients != recipients || _openMessages.WrittenCount >= MaxBatchBytes)
            CloseBatch();
        _openBatch ??= (recipients, channel);
        NotificationWriter.Write(_openMessages, body);
        Schedule();
        if (_queuedBytes <= MaxQueuedBytes)
            return;
        BacklogCount++;
        HoldInput(true);
    }

    /// <summary>Adds an action for the clients' reactors, in its place among the notifications.</summary>
    internal void Add(Subscription[] recipients, Action<Subscription> action)
    {
        CloseBatch();
        _runs.Enqueue(new Run(recipients, action, Size: 0));
        Schedule();
    }

    private void CloseBatch()
    {
        if (_openBatch is not var (recipients, channel))
            return;
        NotificationBatch batch = new(channel, _openMessages.WrittenSpan.ToArray(), backlog);
        _runs.Enqueue(new Run(recipients, recipient => recipient.OnHubNotifications(batch), batch.Size));
        _queuedBytes += batch.Size;
        _openBatch = null;
        _openMessages.ResetWrittenCount();
    }

    private void HoldInput(bool isHeld)
    {
        IsInputHeld = isHeld;
        Source?.HoldInput(isHeld);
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
        if (--_pendingCount > 0)
            return;
        CloseBatch();

        // After a loss of the connection, the clients must learn of it at once.
        Volatile.Write(ref _isPaused, _runs.Count > 0 && Source is not null && backlog.IsFull);
        if (_isPaused)
            backlog.WaitForRoom(() => reactor.Post(Schedule));
        else if (_runs.Count > 0)
            DeliverSlice();
        onProgress();
    }

    private void DeliverSlice()
    {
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
            HoldInput(false);
    }

    private List<(Subscription Recipient, Run Run)> TakeSlice()
    {
        List<(Subscription, Run)> slice = [];
        for (var cost = 0; cost < SliceCost && _runs.TryPeek(out var run); )
        {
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

    /// <summary>The delivery of a batch, or another action for each recipient.</summary>
    private sealed record Run(Subscription[] Recipients, Action<Subscription> Deliver, int Size);
}
