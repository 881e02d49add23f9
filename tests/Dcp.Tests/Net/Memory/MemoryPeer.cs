using System.Net;
using System.Net.Sockets;
using System.Text;
using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests;

/// <summary>
/// The other end of a connection, for a test: a client of the tested code, or a server behind it. Received data is
/// collected, and <see cref="Read"/> runs the transport. Use it only on the thread that drives the transport.
/// </summary>
public sealed class MemoryPeer : IConnectionOwner
{
    private readonly MemoryTransport _transport;
    private readonly List<byte> _receivedBytes = [];
    private bool _isPaused;

    internal MemoryPeer(MemoryTransport transport, Connection connection)
    {
        _transport = transport;
        Connection = connection;
        connection.Owner = this;
    }

    /// <summary>
    /// The peer's connection, on the test reactor. Use it with <see cref="MemoryTransport.RunInContext"/>.
    /// </summary>
    public Connection Connection { get; }

    /// <summary>Called after each event, on the test reactor, so that a script can respond.</summary>
    public Action<MemoryPeer>? ActivityHandler { get; set; }

    /// <summary>The number of unread bytes.</summary>
    public int Available => _receivedBytes.Count;

    /// <summary>The other side has ended its direction, and all its data was received.</summary>
    public bool InputEnded => Connection.InputEnded;

    public SocketError Error => Connection.Error;

    /// <summary>Connects, and runs the transport until that is done.</summary>
    /// <param name="from">The address that the accepting side sees, or null to have one chosen.</param>
    /// <exception cref="SocketException">There is no listener.</exception>
    public static MemoryPeer Connect(MemoryTransport transport, EndPoint endPoint, EndPoint? from = null)
    {
        MemoryPeer? peer = null;
        var error = SocketError.Success;
        transport.Open(transport.TestReactor, endPoint, from, TimeSpan.Zero, result =>
        {
            error = result.Error;
            if (result.Connection is { } connection)
                peer = new MemoryPeer(transport, connection);
        });
        transport.Run();
        return peer ?? throw new SocketException((int)error);
    }

    /// <summary>
    /// Listens as a server behind the tested code. Calls <paramref name="onAccepted"/> on the test reactor.
    /// </summary>
    public static Listener Listen(MemoryTransport transport, EndPoint endPoint, Action<MemoryPeer> onAccepted) =>
        transport.ListenOnTestReactor(endPoint, connection => onAccepted(new MemoryPeer(transport, connection)));

    /// <summary>Sends bytes, which travel when the transport runs.</summary>
    public void Write(ReadOnlySpan<byte> bytes)
    {
        if (Connection.Reactor.IsCurrent)
        {
            Send(bytes);
            return;
        }

        var copy = bytes.ToArray();
        MemoryTransport.RunInContext(Connection.Reactor, () => Send(copy));
    }

    /// <summary>Sends text as UTF-8.</summary>
    public void Write(string text) => Write(Encoding.UTF8.GetBytes(text));

    /// <summary>Runs the transport, and returns exactly <paramref name="count"/> bytes.</summary>
    /// <exception cref="InvalidOperationException">The transport has stopped with fewer.</exception>
    public byte[] Read(int count)
    {
        if (_receivedBytes.Count < count)
            _transport.Run();
        if (_receivedBytes.Count < count)
        {
            throw new InvalidOperationException(
                $"{count} bytes were awaited, {_receivedBytes.Count} came{(InputEnded ? ", then the end" : "")}{(Error == SocketError.Success ? "" : $", then {Error}")}."
            );
        }

        return ReadBuffered(count);
    }

    /// <summary>Runs the transport, and returns all received bytes.</summary>
    public byte[] ReadAll()
    {
        _transport.Run();
        return ReadBuffered(_receivedBytes.Count);
    }

    /// <summary>Returns bytes that were already received, without running anything.</summary>
    public byte[] ReadBuffered(int count)
    {
        var bytes = _receivedBytes.GetRange(0, count).ToArray();
        _receivedBytes.RemoveRange(0, count);
        return bytes;
    }

    /// <summary>
    /// Stops reading, so that the pipe and this connection's input fill up, and the other side's output has to wait.
    /// </summary>
    public void Pause() => _isPaused = true;

    public void Resume()
    {
        _isPaused = false;
        RunOnReactor(CollectInput);
    }

    public void Shutdown() => RunOnReactor(Connection.ShutdownOutput);

    public void Close() => RunOnReactor(Connection.Close);

    public void Abort() => RunOnReactor(Connection.Abort);

    void IConnectionOwner.OnActivity(Connection connection)
    {
        CollectInput();
        ActivityHandler?.Invoke(this);
    }

    private void RunOnReactor(Action action)
    {
        if (Connection.Reactor.IsCurrent)
            action();
        else
            MemoryTransport.RunInContext(Connection.Reactor, action);
    }

    private void Send(ReadOnlySpan<byte> bytes)
    {
        Connection.Write(bytes);
        Connection.Flush();
    }

    private void CollectInput()
    {
        if (_isPaused)
            return;
        _receivedBytes.AddRange(Connection.Input);
        Connection.Consume(Connection.Input.Length);
    }
}
