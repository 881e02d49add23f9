using Dcp.Net;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The sessions of one reactor, and the heartbeat that looks after them: one timer for all sessions instead of one for
/// each wait. A deadline is about one beat late at most. Reactor thread.
/// </summary>
internal sealed class SessionSet(Reactor reactor, MemoryBudget memory)
{
    /// <summary>The number of sessions that a sweep visits in one turn. Ending that many takes a millisecond.</summary>
    internal const int SliceLength = 64;

    /// <summary>Handing a client over costs far more, because all its statements are written out.</summary>
    private const int TransferSliceLength = 8;

    internal static readonly TimeSpan HeartbeatInterval = TimeSpan.FromMilliseconds(200);

    private static readonly StopRequest s_internalErrorStopRequest = StopRequest.Fatal(
        SqlState.InternalError,
        CloseReason.InternalError
    );

    /// <summary>A session keeps its slot, so that a sweep can continue after others have come and gone.</summary>
    private readonly List<ClientSession?> _slots = [];
    private readonly Dictionary<long, int> _slotsById = [];
    private readonly Stack<int> _freeSlots = [];
    private bool _isBeating;
    private bool _isWakingForTransfer;

    internal DisconnectQueue Disconnects { get; } = new(reactor);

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
        memory.Release(MemoryBudget.BytesPerClient);
    }

    /// <summary>
    /// Runs an action for each session, one slice in each turn of the loop. If it fails for one, only that session
    /// ends. A sweep never overtakes an earlier one with the same slice length. It may miss sessions that are added
    /// meanwhile.
    /// </summary>
    internal void Sweep(Action<ClientSession> action, Action? onCompleted = null, int sliceLength = SliceLength)
    {
        var slot = 0;
        Action? runSlice = null;
        runSlice = () =>
        {
            for (var end = Math.Min(slot + sliceLength, _slots.Count); slot < end; slot++)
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

    /// <summary>Wakes the sessions that another process can take over, unless that is under way.</summary>
    internal void WakeTransferable()
    {
        if (_isWakingForTransfer)
            return;
        _isWakingForTransfer = true;
        Sweep(Wake, () => _isWakingForTransfer = false, TransferSliceLength);

        static void Wake(ClientSession session)
        {
            if (session.IsReadyForTransfer)
                session.Signal.Set();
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
        Sweep(SessionHeartbeat.Run, ScheduleHeartbeat);
    }

    private void ScheduleHeartbeat()
    {
        _isBeating = _slotsById.Count > 0;
        if (_isBeating)
            reactor.Schedule(HeartbeatInterval, OnHeartbeat);
    }
}
