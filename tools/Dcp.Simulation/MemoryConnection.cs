using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// One end of an in-memory connection. Only its reactor uses its side of the pipes. The other end calls
/// <see cref="Schedule"/> when there is work, and the reactor then calls <see cref="Process"/>.
/// </summary>
internal sealed class MemoryConnection(
    MemoryReactor reactor,
    int id,
    MemoryPipe input,
    MemoryPipe output,
    MemoryConnectionInfo info
) : Connection(reactor), IMemoryConnection
{
    private MemoryConnection? _peer;
    private volatile MemoryReactor? _homeReactor;
    private int _isScheduled;
    private Block? _sendBlock;
    private bool _isReceiving;
    private bool _isStopRequested;
    private bool _isReleased;

    private protected override EndPoint? PeerEndPoint => info.Remote;

    public override EndPoint? LocalEndPoint => info.Local;

    public override uint? PeerUserId => info.UserId;

    public override int? PeerProcessId => info.ProcessId;

    public override bool IsPlainSocket => !_isReleased && ((MemoryReactor)Reactor).Descriptors is not null;

    internal bool MaySplitInput { get; init; } = true;

    public MemoryReactor? HomeReactor => _homeReactor;

    private bool HasWork =>
        _isReleased
            ? _sendBlock is not null
            : _isStopRequested || (_isReceiving && input.CanRead) || (_sendBlock is not null && output.CanWrite);

    internal static void Pair(MemoryConnection first, MemoryConnection second) =>
        (first._peer, second._peer) = (second, first);

    /// <summary>Schedules this connection on its reactor. Any thread.</summary>
    internal void Schedule()
    {
        if (Interlocked.Exchange(ref _isScheduled, 1) == 0)
            _homeReactor?.ScheduleWork(this);
    }

    /// <summary>Registers with the reactor. Runs on that reactor.</summary>
    internal void Register()
    {
        var homeReactor = (MemoryReactor)Reactor;
        homeReactor.Add(this);
        _homeReactor = homeReactor;
        _isScheduled = 1;
        homeReactor.ScheduleWork(this);
    }

    /// <summary>
    /// Does the pending work. Any callback may move the connection to another thread, which then owns it.
    /// </summary>
    public void Process(SchedulingRandom random)
    {
        Interlocked.Exchange(ref _isScheduled, 0);
        var homeReactor = _homeReactor;
        var sendFirst = random.FlipCoin();
        if (sendFirst)
            Send(random);
        if (!ReferenceEquals(homeReactor, _homeReactor))
            return;
        if (_isStopRequested && !random.FlipCoin())
            ReportReceiveStopped();
        else
            DeliverInput(random);
        if (!sendFirst && ReferenceEquals(homeReactor, _homeReactor))
            Send(random);
        if (ReferenceEquals(homeReactor, _homeReactor) && HasWork)
            Schedule();
    }

    private protected override void StartReceive()
    {
        _isReceiving = true;
        Schedule();
    }

    private protected override void StopReceive()
    {
        _isStopRequested = true;
        Schedule();
    }

    private protected override void StartSend(Block block)
    {
        _sendBlock = block;
        Schedule();
    }

    private protected override void ShutdownSend()
    {
        output.CloseWriter(MemoryPipe.CloseKind.Graceful);
        _peer!.Schedule();
    }

    /// <summary>
    /// Behaves like TCP. An orderly close shuts down the sending direction, but resets the connection if there are
    /// unread bytes. An abort resets it, and may lose data in transit.
    /// </summary>
    private protected override void ReleaseHandle()
    {
        _isReleased = true;
        _isReceiving = _isStopRequested = false;
        var homeReactor = (MemoryReactor)Reactor;
        homeReactor.Remove(this);
        var isAborted = Error != SocketError.Success;
        var hadUnreadBytes = input.CloseReader();
        var keptBytes = isAborted ? homeReactor.Random.BytesKeptOnReset() : int.MaxValue;
        output.CloseWriter(
            isAborted || hadUnreadBytes ? MemoryPipe.CloseKind.Reset : MemoryPipe.CloseKind.Graceful,
            keptBytes
        );
        homeReactor.Random.RecordEvent(id, isAborted ? -2 : -1);
        _peer!.Schedule();
        if (_sendBlock is not null)
            Schedule();
    }

    private protected override void Detach()
    {
        ((MemoryReactor)Reactor).Remove(this);
        _homeReactor = null;
    }

    private protected override void Attach() => Register();

    private protected override int DetachDescriptor()
    {
        _isReleased = true;
        Detach();
        return ((MemoryReactor)Reactor).Descriptors!.Add(this);
    }

    /// <summary>Creates the connection that continues this detached one. Runs on <paramref name="next"/>.</summary>
    internal MemoryConnection ContinueOn(MemoryReactor next)
    {
        MemoryConnection successor = new(next, id, input, output, info) { MaySplitInput = MaySplitInput };
        Pair(successor, _peer!);
        successor.Register();
        return successor;
    }

    private void Send(SchedulingRandom random)
    {
        if (_sendBlock is not { } block)
            return;
        if (_isReleased)
        {
            _sendBlock = null;
            OnSent(0);
            return;
        }

        var bytes = block.WrittenSpan;
        var acceptedCount = output.Write(bytes[..random.NextSendSize(bytes.Length)]);
        if (acceptedCount == 0 && bytes.Length > 0)
            return;
        _sendBlock = null;
        if (acceptedCount < 0)
        {
            OnFailed(SocketError.ConnectionReset, isSendFailure: true);
            return;
        }

        _peer!.Schedule();
        OnSent(acceptedCount);
    }

    private unsafe void DeliverInput(SchedulingRandom random)
    {
        if (!_isReceiving)
            return;
        var bytes = input.Peek();
        if (bytes.Length > 0)
        {
            var length = random.NextReceiveSize(bytes.Length, MaySplitInput);
            random.RecordEvent(id, length);
            fixed (byte* data = bytes)
                OnReceived(data, length);
            if (input.Remove(length))
                _peer!.Schedule();
            return;
        }

        var closeKind = input.EndState;
        if (closeKind == MemoryPipe.CloseKind.None)
            return;
        _isReceiving = _isStopRequested = false;
        random.RecordEvent(id, 0);
        if (closeKind == MemoryPipe.CloseKind.Graceful)
            OnInputEnded();
        else
            OnFailed(SocketError.ConnectionReset, isSendFailure: false);
    }

    private void ReportReceiveStopped()
    {
        _isReceiving = _isStopRequested = false;
        OnReceiveStopped();
    }
}
