using System.Net.Sockets;
using Dcp.Terminal;

namespace Dcp.Workload.Connections;

/// <summary>
/// libpq's parameters that detect a dead peer. The defaults are seconds instead of the system's hours, because a client
/// that hangs lightens the load and so improves the other clients' latencies.
/// </summary>
/// <param name="UserTimeoutMs">Limits unacknowledged data, which suspends keepalives; 0 for the system's.</param>
internal sealed record KeepAlive(bool IsEnabled, int IdleSeconds, int IntervalSeconds, int Count, int UserTimeoutMs)
{
    // Linux's limits, and its number for TCP_USER_TIMEOUT.
    private const int MaxSeconds = 32767;
    private const int MaxCount = 127;
    private const int TcpUserTimeout = 18;

    public static KeepAlive Default { get; } = new(true, 2, 1, 8, 10_000);

    /// <exception cref="BadInputException">A value is out of range.</exception>
    public static KeepAlive From(LibpqSettings libpq)
    {
        var isEnabled = libpq.GetNumber("keepalives", int.MaxValue) != 0;
        var idle = Read("keepalives_idle", MaxSeconds) ?? Default.IdleSeconds;
        var interval = Read("keepalives_interval", MaxSeconds) ?? Default.IntervalSeconds;
        var count = Read("keepalives_count", MaxCount) ?? Default.Count;

        // The user timeout overrides the count, so by default both expire together.
        var totalMs = isEnabled ? int.CreateSaturating(1000L * (idle + (interval * count))) : 0;
        return new(isEnabled, idle, interval, count, libpq.GetNumber("tcp_user_timeout", int.MaxValue) ?? totalMs);

        int? Read(string name, int maximum) => libpq.GetNumber(name, maximum) is > 0 and var value ? value : null;
    }

    public void ApplyTo(Socket socket)
    {
        if (socket.AddressFamily == AddressFamily.Unix)
            return;
        socket.SetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive, IsEnabled);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveTime, IdleSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveInterval, IntervalSeconds);
        socket.SetSocketOption(SocketOptionLevel.Tcp, SocketOptionName.TcpKeepAliveRetryCount, Count);
        if (OperatingSystem.IsLinux())
            socket.SetRawSocketOption((int)ProtocolType.Tcp, TcpUserTimeout, BitConverter.GetBytes(UserTimeoutMs));
    }
}
