using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// A connection with a <see cref="ScriptedPeer"/> as its other end. Both run on the same reactor and migrate together.
/// </summary>
internal sealed class ScriptedConnection(MemoryReactor reactor, ScriptedPeer script, MemoryAddress address)
    : Connection(reactor),
        IMemoryConnection
{
    private byte[] _response = new byte[256];
    private int _length;
    private volatile MemoryReactor? _homeReactor;
    private Block? _sending;
    private bool _queued;
    private bool _receiving;
    private bool _stopping;
    private bool _released;

    private protected override EndPoint? PeerEndPoint => address.Remote;

    public override EndPoint? LocalEndPoint => address.Local;

    public MemoryReactor? HomeReactor => _homeReactor;

    public void Process(MemoryChoices choices)
    {
        _queued = false;
        Send();
        if (_stopping)
        {
            _receiving = _stopping = false;
            OnReceiveStopped();
        }
        else if (_receiving && _length > 0)
        {
            Deliver();
        }
    }

    /// <summary>Registers with its first reactor. Runs on that reactor.</summary>
    internal void Register()
    {
        Add(script.InitialBytes.Span);
        Attach();
    }

    private protected override void StartReceive()
    {
        _receiving = true;
        if (_length > 0)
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
        // Scripts ignore the end of the stream.
    }

    private protected override void Release()
    {
        _released = true;
        _receiving = _stopping = false;
        ((MemoryReactor)Reactor).Remove(this);
        if (_sending is not null)
            Notify();
    }

    private protected override void Detach()
    {
        ((MemoryReactor)Reactor).Remove(this);
        _homeReactor = null;
        _queued = false;
    }

    private protected override void Attach()
    {
        var home = (MemoryReactor)Reactor;
        home.Add(this);
        _homeReactor = home;
    }

    private void Notify()
    {
        if (_queued)
            return;
        _queued = true;
        ((MemoryReactor)Reactor).ScheduleWork(this);
    }

    private void Send()
    {
        if (_sending is not { } block)
            return;
        _sending = null;
        if (!_released)
            Add(script.Respond(block.WrittenSpan).Span);
        OnSent(_released ? 0 : block.Length);
    }

    private unsafe void Deliver()
    {
        var length = _length;
        _length = 0;
        fixed (byte* data = _response)
            OnReceived(data, length);
    }

    private void Add(ReadOnlySpan<byte> bytes)
    {
        if (_response.Length - _length < bytes.Length)
            Array.Resize(ref _response, Math.Max(_response.Length * 2, _length + bytes.Length));
        bytes.CopyTo(_response.AsSpan(_length));
        _length += bytes.Length;
    }
}
