using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// One end of an in-memory connection. Only its reactor uses its side of the pipes. The other end calls
/// <see cref="Notify"/> when there is work, and the reactor then calls <see cref="Process"/>.
/// </summary>
internal sealed class MemoryConnection(
    MemoryReactor reactor,
    int id,
    MemoryPipe input,
    MemoryPipe output,
    MemoryAddress address
) : Connection(reactor), IMemoryConnection
{
    private MemoryConnection? _peer;
    private volatile MemoryReactor? _homeReactor;
    private int _isScheduled;
    private Block? _sendBlock;
    private bool _isReceiving;
    private bool _isStopRequested;
    private bool _isReleased;

    private protected override EndPoint? PeerEndPoint => address.Remote;

    public override EndPoint? LocalEndPoint => address.Local;

    public override uint? PeerUserId => address.UserId;

    public override int? PeerProcessId => address.ProcessId;

    internal bool MaySplitInput { get; init; } = true;

    public MemoryReactor? HomeReactor => _homeReactor;

    private bool HasWork =>
        _isReleased
            ? _sendBlock is not null
            : _isStopRequested || (_isReceiving && input.CanRead) || (_sendBlock is not null && output.CanWrite);

    internal static void Pair(MemoryConnection first, MemoryConnection second) =>
        (first._peer, second._peer) = (second, first);

    /// <summary>Schedules this connection on its reactor. Any thread.</summary>
    internal void Notify()
    {
        if (Interlocked.Exchange(ref _isScheduled, 1) == 0)
            _homeReactor?.ScheduleWork(this);
    }

    /// <summary>Registers with the reactor. Runs on that reactor.</summary>
    internal void Register()
    {
        var home = (MemoryReactor)Reactor;
        home.Add(this);
        _homeReactor = home;
        _isScheduled = 1;
        home.ScheduleWork(this);
    }

    /// <summary>
    /// Does the pending work. Any callback may move the connection to another thread, which then owns it.
    /// </summary>
    public void Process(SchedulingRandom choices)
    {
        Interlocked.Exchange(ref _isScheduled, 0);
        var home = _homeReactor;
        var sendFirst = choices.FlipCoin();
        if (sendFirst)
            Send(choices);
        if (!ReferenceEquals(home, _homeReactor))
            return;
        if (_isStopRequested && !choices.FlipCoin())
            ReportStop();
        else
            Deliver(choices);
        if (!sendFirst && ReferenceEquals(home, _homeReactor))
            Send(choices);
        if (ReferenceEquals(home, _homeReactor) && HasWork)
            Notify();
    }

    private protected override void StartReceive()
    {
        _isReceiving = true;
        Notify();
    }

    private protected override void StopReceive()
    {
        _isStopRequested = true;
        Notify();
    }

    private protected override void StartSend(Block block)
    {
        _sendBlock = block;
        Notify();
    }

    private protected override void ShutdownSend()
    {
        output.CloseWriter(MemoryPipe.CloseKind.Graceful);
        _peer!.Notify();
    }

    /// <summary>
    /// Behaves like TCP. An orderly close shuts down the sending direction, but resets the connection if there are
    /// unread bytes. An abort resets it, and may lose data in transit.
    /// </summary>
    private protected override void Release()
    {
        _isReleased = true;
        _isReceiving = _isStopRequested = false;
        var home = (MemoryReactor)Reactor;
        home.Remove(this);
        var isAborted = Error != SocketError.Success;
        var hadUnreadBytes = input.CloseReader();
        var keptBytes = isAborted ? home.Choices.BytesKeptOnReset() : int.MaxValue;
        output.CloseWriter(
            isAborted || hadUnreadBytes ? MemoryPipe.CloseKind.Reset : MemoryPipe.CloseKind.Graceful,
            keptBytes
        );
        home.Choices.RecordEvent(id, isAborted ? -2 : -1);
        _peer!.Notify();
        if (_sendBlock is not null)
            Notify();
    }

    private protected override void Detach()
    {
        ((MemoryReactor)Reactor).Remove(this);
        _homeReactor = null;
    }

    private protected override void Attach() => Register();

    private void Send(SchedulingRandom choices)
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
        var accepted = output.Write(bytes[..choices.NextSendSize(bytes.Length)]);
        if (accepted == 0 && bytes.Length > 0)
            return;
        _sendBlock = null;
        if (accepted < 0)
        {
            OnFailed(SocketError.ConnectionReset, isSendFailure: true);
            return;
        }

        _peer!.Notify();
        OnSent(accepted);
    }

    private unsafe void Deliver(SchedulingRandom choices)
    {
        if (!_isReceiving)
            return;
        var bytes = input.Peek();
        if (bytes.Length > 0)
        {
            var length = choices.NextReceiveSize(bytes.Length, MaySplitInput);
            choices.RecordEvent(id, length);
            fixed (byte* data = bytes)
                OnReceived(data, length);
            if (input.Remove(length))
                _peer!.Notify();
            return;
        }

        var closeKind = input.EndState;
        if (closeKind == MemoryPipe.CloseKind.None)
            return;
        _isReceiving = _isStopRequested = false;
        choices.RecordEvent(id, 0);
        if (closeKind == MemoryPipe.CloseKind.Graceful)
            OnInputEnded();
        else
            OnFailed(SocketError.ConnectionReset, isSendFailure: false);
    }

    private void ReportStop()
    {
        _isReceiving = _isStopRequested = false;
        OnReceiveStopped();
    }
}
