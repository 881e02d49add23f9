using System.Net;

namespace Dcp.Net;

/// <summary>A kind of IO with its reactors: io_uring, .NET sockets, or memory. Any thread may call.</summary>
public abstract class Transport : IAsyncDisposable
{
    /// <summary>The name in the log and in SHOW STATE: <c>io_uring</c>, <c>sockets</c> or <c>memory</c>.</summary>
    public abstract string Name { get; }

    public abstract IReadOnlyList<Reactor> Reactors { get; }

    /// <summary>
    /// Listens on an IP address or a Unix socket. Passes each accepted connection to <paramref name="onAccepted"/> on
    /// its reactor; reactors take turns.
    /// </summary>
    /// <exception cref="System.Net.Sockets.SocketException">The address is in use, does not belong to this host, or is
    /// not allowed.</exception>
    public abstract Listener Listen(EndPoint endPoint, ListenSettings settings, Action<Connection> onAccepted);

    /// <summary>Aborts what is open, stops the reactors and waits for their threads.</summary>
    public abstract ValueTask DisposeAsync();
}
