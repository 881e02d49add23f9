using System.Runtime.InteropServices;

namespace Dcp.Net.Interop;

/// <summary>An option of a TCP socket, without which the socket still works.</summary>
internal readonly record struct SocketOption(string Name, int Level, int Number)
{
    internal static readonly SocketOption NoDelay = new("TCP_NODELAY", Libc.SolTcp, 1);
    internal static readonly SocketOption KeepAliveIdle = new("TCP_KEEPIDLE", Libc.SolTcp, 4);
    internal static readonly SocketOption KeepAliveInterval = new("TCP_KEEPINTVL", Libc.SolTcp, 5);
    internal static readonly SocketOption KeepAliveCount = new("TCP_KEEPCNT", Libc.SolTcp, 6);
    internal static readonly SocketOption DeferAccept = new("TCP_DEFER_ACCEPT", Libc.SolTcp, 9);
    internal static readonly SocketOption UserTimeout = new("TCP_USER_TIMEOUT", Libc.SolTcp, 18);
    internal static readonly SocketOption SendBuffer = new("SO_SNDBUF", Libc.SolSocket, 7);
    internal static readonly SocketOption ReceiveBuffer = new("SO_RCVBUF", Libc.SolSocket, 8);
    internal static readonly SocketOption KeepAlive = new("SO_KEEPALIVE", Libc.SolSocket, 9);

    /// <summary>Sets the option, unless the value is 0. A refusal is only logged.</summary>
    internal unsafe void Request(int descriptor, int value, Action<string>? log)
    {
        if (value <= 0 || Libc.SetSocketOption(descriptor, Level, Number, &value, sizeof(int)) == 0)
            return;
        var errno = Marshal.GetLastSystemError();
        log?.Invoke($"continuing without the socket option {Name} = {value}: {Marshal.GetPInvokeErrorMessage(errno)}");
    }

    /// <summary>Sets the option to 0. A kernel that refuses this has not set the option either.</summary>
    internal unsafe void Clear(int descriptor)
    {
        var value = 0;
        _ = Libc.SetSocketOption(descriptor, Level, Number, &value, sizeof(int));
    }
}
