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
    private int _queued;
    private Block? _sending;
    private bool _receiving;
    private bool _stopping;
    private bool _released;

    private protected override EndPoint? PeerEndPoint => address.Remote;

    public override EndPoint? LocalEndPoint => address.Local;

    public override uint? PeerUserId => address.UserId;

    public override int? PeerProcessId => address.ProcessId;

    internal bool MaySplitInput { get; init; } = true;

    public MemoryReactor? HomeReactor => _homeReactor;

    private bool HasWork =>
        _released
            ? _sending is not null
            : _stopping || (_receiving && input.CanRead) || (_sending is not null && output.CanWrite);

    internal static void Pair(MemoryConnection first, MemoryConnection second) =>
        (first._peer, second._peer) = (second, first);

    /// <summary>Schedules this connection on its reactor. Any thread.</summary>
    internal void Notify()
    {
        if (Interlocked.Exchange(ref _queued, 1) == 0)
            _homeReactor?.ScheduleWork(this);
    }

    /// <summary>Registers with the reactor. Runs on that reactor.</summary>
    internal void Register()
    {
        var home = (MemoryReactor)Reactor;
        home.Add(this);
        _homeReactor = home;
        _queued = 1;
        home.ScheduleWork(this);
    }

    /// <summary>
    /// Does the pending work. Any callback may move the connection to another thread, which then owns it.
    /// </summary>
    public void Process(MemoryChoices choices)
    {
        Interlocked.Exchange(ref _queued, 0);
        var home = _homeReactor;
        var sendFirst = choices.Flip();
        if (sendFirst)
            Send(choices);
        if (!ReferenceEquals(home, _homeReactor))
            return;
        if (_stopping && !choices.Flip())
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
        _receiving = true;
        Notify();
    }

    private protected override void StopReceive()
    {
        _stopping = true;
        Notify();
    }

    private protected override void StartSend(Block block)
    {
        _sending = block;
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
        _released = true;
        _receiving = _stopping = false;
        var home = (MemoryReactor)Reactor;
        home.Remove(this);
        var aborted = Error != SocketError.Success;
        var unread = input.CloseReader();
        var keep = aborted ? home.Choices.BytesKeptOnReset() : int.MaxValue;
        output.CloseWriter(aborted || unread ? MemoryPipe.CloseKind.Reset : MemoryPipe.CloseKind.Graceful, keep);
        home.Choices.RecordEvent(id, aborted ? -2 : -1);
        _peer!.Notify();
        if (_sending is not null)
            Notify();
    }

    private protected override void Detach()
    {
        ((MemoryReactor)Reactor).Remove(this);
        _homeReactor = null;
    }

    private protected override void Attach() => Register();

    private void Send(MemoryChoices choices)
    {
        if (_sending is not { } block)
            return;
        if (_released)
        {
            _sending = null;
            OnSent(0);
            return;
        }

        var filled = block.WrittenSpan;
        var accepted = output.Write(filled[..choices.NextSendSize(filled.Length)]);
        if (accepted == 0 && filled.Length > 0)
            return;
        _sending = null;
        if (accepted < 0)
        {
            OnFailed(SocketError.ConnectionReset, sending: true);
            return;
        }

        _peer!.Notify();
        OnSent(accepted);
    }

    private unsafe void Deliver(MemoryChoices choices)
    {
        if (!_receiving)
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

        var end = input.EndState;
        if (end == MemoryPipe.CloseKind.None)
            return;
        _receiving = _stopping = false;
        choices.RecordEvent(id, 0);
        if (end == MemoryPipe.CloseKind.Graceful)
            OnInputEnded();
        else
            OnFailed(SocketError.ConnectionReset, sending: false);
    }

    private void ReportStop()
    {
        _receiving = _stopping = false;
        OnReceiveStopped();
    }
}
