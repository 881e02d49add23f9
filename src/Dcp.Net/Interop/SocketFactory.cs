using System.Net;
using System.Net.Sockets;

namespace Dcp.Net.Interop;

/// <summary>Creates the kernel's sockets with their options, for all transports that use them.</summary>
internal static class SocketFactory
{
    private const int SoReusePort = 15;

    /// <summary>
    /// Creates a listening socket. On Linux, accepted sockets inherit its options. The file of a Unix socket without a
    /// listening process is replaced.
    /// </summary>
    /// <param name="log">Receives a line for each option that the kernel refuses.</param>
    /// <exception cref="SocketException">The address is in use, does not belong to this host, or is not
    /// allowed.</exception>
    internal static Socket Listen(EndPoint endPoint, ListenSettings settings, Action<string>? log = null)
    {
        if (settings.Descriptor is { } descriptor)
            return Adopt(descriptor, settings, log);
        var socket = Create(endPoint, settings.SocketSettings, log);
        try
        {
            if (settings.ReusePort && IsTcp(socket))
                socket.SetRawSocketOption(Libc.SolSocket, SoReusePort, BitConverter.GetBytes(1));
            if (settings.DeferAccept && IsTcp(socket))
                SocketOption.DeferAccept.Request(GetDescriptor(socket), 1, log);
            Bind(socket, endPoint);
            if (
                settings.UnixGroupId is { } groupId
                && GetUnixPath(endPoint) is { } file
                && Libc.ChangeOwner(file, uint.MaxValue, groupId) != 0
            )
                throw new SocketException((int)SocketError.AccessDenied);
            if (settings.UnixMode is { } mode && GetUnixPath(endPoint) is { } path && !OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, mode);
            socket.Listen(settings.Backlog);
            return socket;
        }
        catch
        {
            socket.Dispose();
            throw;
        }
    }

    /// <exception cref="SocketException">No descriptor is left, or the address's family is refused.</exception>
    internal static Socket Create(EndPoint endPoint, SocketSettings settings, Action<string>? log = null)
    {
        var protocol = endPoint.AddressFamily == AddressFamily.Unix ? ProtocolType.Unspecified : ProtocolType.Tcp;
        Socket socket = new(endPoint.AddressFamily, SocketType.Stream, protocol);
        ApplySettings(socket, settings, log);
        return socket;
    }

    /// <summary>
    /// Uses a socket that another process has opened. The file of a Unix socket still belongs to that process.
    /// </summary>
    private static Socket Adopt(int descriptor, ListenSettings settings, Action<string>? log)
    {
        Socket socket = new(new SafeSocketHandle(descriptor, ownsHandle: true));
        Reconfigure(socket, settings.SocketSettings, log);
        socket.Listen(settings.Backlog);
        return socket;
    }

    /// <summary>Applies settings to a socket that has had other ones.</summary>
    internal static void Reconfigure(Socket socket, SocketSettings settings, Action<string>? log)
    {
        ApplySettings(socket, settings, log);
        if (IsTcp(socket) && settings.UserTimeout == TimeSpan.Zero)
            SocketOption.UserTimeout.Clear(GetDescriptor(socket));
    }

    /// <summary>The file of an adopted Unix socket, if the listener has to remove it; otherwise null.</summary>
    internal static string? GetOwnedFile(EndPoint endPoint, ListenSettings settings) =>
        settings is { Descriptor: not null, OwnsSocketFile: true } ? GetUnixPath(endPoint) : null;

    /// <summary>Takes the descriptor out of the socket, which cannot be used afterwards.</summary>
    internal static int DetachHandle(Socket socket)
    {
        var fd = GetDescriptor(socket);
        socket.SafeHandle.SetHandleAsInvalid();
#pragma warning disable CA1816 // Its finalizer would shut down any later file with the same descriptor.
        GC.SuppressFinalize(socket);
#pragma warning restore CA1816
        return fd;
    }

    private static int GetDescriptor(Socket socket) => (int)socket.SafeHandle.DangerousGetHandle();

    private static void ApplySettings(Socket socket, SocketSettings settings, Action<string>? log)
    {
        if (!IsTcp(socket))
            return;
        var fd = GetDescriptor(socket);
        SocketOption.NoDelay.Request(fd, 1, log);
        if (settings.KeepAlive)
        {
            SocketOption.KeepAlive.Request(fd, 1, log);
            SocketOption.KeepAliveCount.Request(fd, settings.KeepAliveCount, log);
            SocketOption.KeepAliveIdle.Request(fd, (int)settings.KeepAliveIdle.TotalSeconds, log);
            SocketOption.KeepAliveInterval.Request(fd, (int)settings.KeepAliveInterval.TotalSeconds, log);
        }

        SocketOption.UserTimeout.Request(fd, (int)settings.UserTimeout.TotalMilliseconds, log);
        SocketOption.SendBuffer.Request(fd, settings.BufferSize, log);
        SocketOption.ReceiveBuffer.Request(fd, settings.BufferSize, log);
    }

    private static void Bind(Socket socket, EndPoint endPoint)
    {
        try
        {
            socket.Bind(endPoint);
        }
        catch (SocketException e)
            when (e.SocketErrorCode == SocketError.AddressAlreadyInUse
                && GetUnixPath(endPoint) is { } path
                && IsStaleSocketFile(endPoint)
                && IsSocketFile(path)
            )
        {
            DeleteStaleFile(path);
            socket.Bind(endPoint);
        }
    }

    /// <exception cref="SocketException">The file belongs to another user.</exception>
    private static void DeleteStaleFile(string path)
    {
        try
        {
            File.Delete(path);
        }
        catch (UnauthorizedAccessException)
        {
            throw new SocketException((int)SocketError.AccessDenied);
        }
    }

    private static bool IsStaleSocketFile(EndPoint endPoint)
    {
        using var probe = Create(endPoint, SocketSettings.Default);
        // A blocking connect would hang if the listener's process is frozen.
        probe.Blocking = false;
        try
        {
            probe.Connect(endPoint);
            return false;
        }
        catch (SocketException e)
        {
            return e.SocketErrorCode == SocketError.ConnectionRefused;
        }
    }

    /// <summary>
    /// Checks whether a file is a socket. Opening a socket file fails with ENXIO. A refused connect proves nothing, as
    /// it happens with any other file too.
    /// </summary>
    private static bool IsSocketFile(string path)
    {
        try
        {
            // For reading and writing, so that a pipe does not wait for its other end.
            File.OpenHandle(path, FileMode.Open, FileAccess.ReadWrite).Dispose();
            return false;
        }
        catch (IOException e)
        {
            return e.HResult == Errno.NoDevice;
        }
        catch (UnauthorizedAccessException)
        {
            return false;
        }
    }

    /// <summary>The file of a Unix socket; null for an abstract one, which has none.</summary>
    private static string? GetUnixPath(EndPoint endPoint) =>
        endPoint is UnixDomainSocketEndPoint unix
        && unix.ToString() is { Length: > 0 } path
        && path[0] is not ('\0' or '@')
            ? path
            : null;

    private static bool IsTcp(Socket socket) => socket.AddressFamily != AddressFamily.Unix;
}
