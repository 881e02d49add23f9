using Dcp.Net;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sessions of one reactor, and the heartbeat that looks after them: one timer for all sessions instead of one for
/// each wait. A deadline is about one beat late at most, or a second for one of many idle clients. Reactor thread.
/// </summary>
internal sealed class SessionSet(Reactor reactor, MemoryBudget memory, TransferQueue transfers)
{
    /// <summary>The number of sessions that a sweep visits in one turn. Ending that many takes a millisecond.</summary>
    internal const int SliceLength = 64;

    internal static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(200);

    /// <summary>With each slice of sessions, the idle ones get one beat fewer, down to one in this many.</summary>
    private const int MaxIdleStride = 5;

    private static readonly StopRequest s_internalErrorStopRequest = StopRequest.Fatal(
        SqlState.InternalError,
        CloseReason.InternalError
    );

    /// <summary>A session keeps its slot, so that a sweep can continue after others have come and gone.</summary>
    private readonly List<ClientSession?> _slots = [];
    private readonly Dictionary<long, int> _slotsById = [];
    private readonly Stack<int> _freeSlots = [];
    private int _beatsSinceFullSweep;
    private bool _isBeating;
    private bool _isQueueingTransfers;

    internal DisconnectQueue Disconnects { get; } = new(reactor);

    internal TransferQueue Transfers => transfers;

    /// <summary><see cref="QueueTransfers"/> has visited every session at least once.</summary>
    internal bool HasSweptForTransfers { get; private set; }

    internal void Add(ClientSession session)
    {
        Disconnects.EndOldest();
        if (!_freeSlots.TryPop(out var slot))
        {
            slot = _slots.Count;
            _slots.Add(null);
        }

        _slotsById.Add(session.Id, slot);
        _slots[slot] = session;
        memory.Charge(MemoryBudget.BytesPerClient);
        if (!_isBeating)
            ScheduleHeartbeat();
    }

    internal void Remove(ClientSession session)
    {
        if (!_slotsById.Remove(session.Id, out var slot))
            return;
        _slots[slot] = null;
        _freeSlots.Push(slot);
        Transfers.Remove(session);
        memory.Release(MemoryBudget.BytesPerClient);
    }

    /// <summary>
    /// Runs an action for each session, one slice in each turn of the loop. If it fails for one, only that session
    /// ends. A sweep never overtakes an earlier one. It may miss sessions that are added meanwhile.
    /// </summary>
    internal void Sweep(Action<ClientSession> action, Action? onCompleted = null)
    {
        var slot = 0;
        Action? runSlice = null;
        runSlice = () =>
        {
            for (var end = Math.Min(slot + SliceLength, _slots.Count); slot < end; slot++)
            {
                if (_slots[slot] is { } session)
                    RunGuarded(action, session);
            }

            if (slot < _slots.Count)
                reactor.Post(runSlice!);
            else
                onCompleted?.Invoke();
        };
        runSlice();
    }

    /// <summary>Finds the sessions that another process can take over, unless some are queued already.</summary>
    internal void QueueTransfers()
    {
        if (_isQueueingTransfers || (HasSweptForTransfers && !Transfers.IsEmpty))
        {
            Transfers.WakeNext();
            return;
        }

        _isQueueingTransfers = true;
        Sweep(Queue, () =>
        {
            (_isQueueingTransfers, HasSweptForTransfers) = (false, true);
            Transfers.WakeNext();
        });

        void Queue(ClientSession session)
        {
            // A waiting client queues itself, because it also has to leave its pool's queue.
            if (session is { State: ClientState.Waiting, IsReadyForTransfer: true })
                session.Signal.Set();
            else if (session.IsReadyForTransfer)
                Transfers.Add(session);
        }
    }

    private static void RunGuarded(Action<ClientSession> action, ClientSession session)
    {
        try
        {
            action(session);
        }
        catch (Exception exception)
        {
            session.Host.Log.InternalError(exception, session.LogName);
            session.Stop(s_internalErrorStopRequest);
        }
    }

    private void OnHeartbeat()
    {
        if (!memory.HasRoom(MemoryUse.LargeRequest))
            Sweep(MemoryLimit.OnHeartbeat);

        // A visit misses the processor's cache many times, and most of thousands of clients are idle.
        var isFullSweep = ++_beatsSinceFullSweep > Math.Min(_slotsById.Count / SliceLength, MaxIdleStride - 1);
        if (isFullSweep)
            _beatsSinceFullSweep = 0;
        Sweep(isFullSweep ? SessionHeartbeat.Run : RunHeartbeatUnlessIdle, ScheduleHeartbeat);
    }

    private static void RunHeartbeatUnlessIdle(ClientSession session)
    {
        if (session is not { State: ClientState.Idle, PlannedDisconnect: null })
            SessionHeartbeat.Run(session);
    }

    private void ScheduleHeartbeat()
    {
        _isBeating = _slotsById.Count > 0;
        if (_isBeating)
            reactor.Schedule(HeartbeatInterval, OnHeartbeat);
    }
}
