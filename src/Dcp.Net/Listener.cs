using System.Net;

namespace Dcp.Net;

/// <summary>An address on which connections are accepted.</summary>
public abstract class Listener
{
    /// <summary>The bound address. If the configured port is 0, the system has chosen one.</summary>
    public abstract EndPoint LocalEndPoint { get; }

    /// <summary>The descriptor for another process; null if there is none.</summary>
    public virtual int? Descriptor => null;

    /// <summary>
    /// Starts to accept connections, if <see cref="ListenSettings.StartsPaused"/> has prevented that; otherwise does
    /// nothing. Any thread.
    /// </summary>
    public virtual void Start() { }

    /// <summary>Changes the options of the connections that it accepts from now on. Any thread.</summary>
    public virtual void Reconfigure(SocketSettings settings) { }

    /// <summary>
    /// Like <see cref="UnbindAsync"/>, for a socket that another process continues to use: a Unix socket's file stays.
    /// </summary>
    public virtual ValueTask HandOffAsync() => UnbindAsync();

    /// <summary>
    /// Stops accepting, and closes the socket; a Unix socket's file is removed. Accepted connections stay open, so that
    /// a pooler can drain. Any thread, any number of times; done when the task completes.
    /// </summary>
    public abstract ValueTask UnbindAsync();
}
