using System.Net;
using Dcp.Net;

namespace Dcp.Simulation;

/// <summary>
/// A connection with a <see cref="ScriptedPeer"/> as its other end. Both run on the same reactor and migrate together.
/// </summary>
internal sealed class ScriptedConnection(MemoryReactor reactor, ScriptedPeer peer, MemoryConnectionInfo info)
    : Connection(reactor),
        IMemoryConnection
{
    private byte[] _response = new byte[256];
    private int _responseLength;
    private volatile MemoryReactor? _homeReactor;
    private Block? _sendBlock;
    private bool _isScheduled;
    private bool _isReceiving;
    private bool _isStopRequested;
    private bool _isReleased;

    private protected override EndPoint? PeerEndPoint => info.Remote;

    public override EndPoint? LocalEndPoint => info.Local;

    public MemoryReactor? HomeReactor => _homeReactor;

    public void Process(SchedulingRandom random)
    {
        _isScheduled = false;
        Send();
        if (_isStopRequested)
        {
            _isReceiving = _isStopRequested = false;
            OnReceiveStopped();
        }
        else if (_isReceiving && _responseLength > 0)
        {
            DeliverResponse();
        }
    }

    /// <summary>Registers with its first reactor. Runs on that reactor.</summary>
    internal void Register()
    {
        AppendResponse(peer.InitialBytes.Span);
        Attach();
    }

    private protected override void StartReceive()
    {
        _isReceiving = true;
        if (_responseLength > 0)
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
        // Scripts ignore the end of the stream.
    }

    private protected override void ReleaseHandle()
    {
        _isReleased = true;
        _isReceiving = _isStopRequested = false;
        ((MemoryReactor)Reactor).Remove(this);
        if (_sendBlock is not null)
            Schedule();
    }

    private protected override void Detach()
    {
        ((MemoryReactor)Reactor).Remove(this);
        _homeReactor = null;
        _isScheduled = false;
    }

    private protected override void Attach()
    {
        var homeReactor = (MemoryReactor)Reactor;
        homeReactor.Add(this);
        _homeReactor = homeReactor;
    }

    private void Schedule()
    {
        if (_isScheduled)
            return;
        _isScheduled = true;
        ((MemoryReactor)Reactor).ScheduleWork(this);
    }

    private void Send()
    {
        if (_sendBlock is not { } block)
            return;
        _sendBlock = null;
        if (!_isReleased)
            AppendResponse(peer.Respond(block.WrittenSpan).Span);
        OnSent(_isReleased ? 0 : block.Length);
    }

    private unsafe void DeliverResponse()
    {
        var length = _responseLength;
        _responseLength = 0;
        fixed (byte* data = _response)
            OnReceived(data, length);
    }

    private void AppendResponse(ReadOnlySpan<byte> bytes)
    {
        if (_response.Length - _responseLength < bytes.Length)
            Array.Resize(ref _response, Math.Max(_response.Length * 2, _responseLength + bytes.Length));
        bytes.CopyTo(_response.AsSpan(_responseLength));
        _responseLength += bytes.Length;
    }
}
