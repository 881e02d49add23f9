using System.Net;
using System.Net.Sockets;
using Dcp.Net;

namespace Dcp.Server.Hosting;

/// <summary>A listening socket that a supervisor keeps for the processes that it starts.</summary>
internal sealed class SupervisedSocket : IDisposable
{
    private readonly ListenSettings _settings;
    private ListeningSocket? _socket;
    private DateTime _fileCreatedAt;

    /// <exception cref="SocketException">The address is in use, does not belong to this host, or is not
    /// allowed.</exception>
    internal SupervisedSocket(EndPoint endPoint, ListenSettings settings)
    {
        EndPoint = endPoint;
        _settings = settings;
        _socket = new ListeningSocket(endPoint, settings);
        _fileCreatedAt = GetFileTime();
    }

    internal EndPoint EndPoint { get; }

    /// <summary>The socket's file descriptor. Null if the socket was lost, and dcp has to open its own.</summary>
    internal int? Descriptor => _socket?.Descriptor;

    /// <summary>
    /// Listens again if the file of a Unix socket was deleted or replaced. dcp may have created it again before it
    /// crashed.
    /// </summary>
    internal void RebindIfUnlinked()
    {
        if (EndPoint is not UnixDomainSocketEndPoint || GetFileTime() == _fileCreatedAt)
            return;
        _socket?.Dispose();
        _socket = null;
        try
        {
            _socket = new ListeningSocket(EndPoint, _settings);
            _fileCreatedAt = GetFileTime();
        }
        catch (SocketException)
        {
            // For example, the directory may be gone.
        }
    }

    public void Dispose() => _socket?.Dispose();

    private DateTime GetFileTime() => File.GetLastWriteTimeUtc($"{EndPoint}");
}
