using System.Net.Sockets;

namespace Dcp.Net.Interop;

/// <summary>Reads and changes settings of a socket by its descriptor.</summary>
internal static unsafe class SocketDescriptor
{
    private const int GetFlagsCommand = 3;
    private const int SetFlagsCommand = 4;
    private const int SoReceiveTimeout = 20;
    private const int SoSendTimeout = 21;
    private const int SoDomain = 39;
    private const int DomainUnix = 1;
    private const int DomainIp6 = 10;
    private const int TcpInfo = 11;

    /// <summary>
    /// Changes the blocking mode. It belongs to the socket, so the change applies to every process that has it.
    /// </summary>
    internal static void SetBlocking(int descriptor, bool blocking)
    {
        var flags = Libc.Fcntl(descriptor, GetFlagsCommand, 0);
        var newFlags = blocking ? flags & ~NativeFile.NonBlocking : flags | NativeFile.NonBlocking;
        if (newFlags != flags)
            _ = Libc.Fcntl(descriptor, SetFlagsCommand, newFlags);
    }

    /// <summary>
    /// Makes closing send a reset, so that the peer does not mistake an aborted stream for one that has ended.
    /// </summary>
    internal static void ResetOnClose(int descriptor)
    {
        Libc.LingerOption linger = new() { On = 1 };
        _ = Libc.SetSocketOption(descriptor, Libc.SolSocket, Libc.SoLinger, &linger, (uint)sizeof(Libc.LingerOption));
    }

    /// <summary>Limits each blocking call on the socket. Zero removes the limit.</summary>
    internal static void SetTimeouts(int descriptor, TimeSpan receive, TimeSpan send)
    {
        SetTimeout(descriptor, SoReceiveTimeout, receive);
        SetTimeout(descriptor, SoSendTimeout, send);
    }

    private static void SetTimeout(int descriptor, int option, TimeSpan timeout)
    {
        Libc.TimeValue time;
        (time.Seconds, time.Microseconds) = Math.DivRem((long)timeout.TotalMicroseconds, 1_000_000);
        _ = Libc.SetSocketOption(descriptor, Libc.SolSocket, option, &time, (uint)sizeof(Libc.TimeValue));
    }

    /// <summary>The kernel answers <see cref="GetTcpStatus"/> for TCP sockets.</summary>
    internal static bool TestTcpStatus()
    {
        using Socket socket = new(SocketType.Stream, ProtocolType.Tcp);
        return GetTcpStatus((int)socket.Handle) is not null;
    }

    internal static TcpStatus? GetTcpStatus(int descriptor)
    {
        // The beginning of struct tcp_info, and the offsets of its fields.
        const int size = 232,
            retransmitsOffset = 2,
            probesOffset = 3,
            segmentSizeOffset = 16,
            unackedOffset = 24,
            lastSendOffset = 44,
            lastDataOffset = 52,
            lastAckOffset = 56,
            bytesAckedOffset = 120,
            notSentOffset = 144,
            peerWindowOffset = 228;

        // A sandbox's kernel may fill in less.
        var info = stackalloc byte[size];
        new Span<byte>(info, size).Clear();
        uint length = size;
        if (descriptor < 0 || Libc.GetSocketOption(descriptor, Libc.SolTcp, TcpInfo, info, &length) != 0)
            return null;

        // Linux knows a segment size even before it connects. gVisor leaves it at 0, like all the other fields here.
        var segmentSize = *(uint*)(info + segmentSizeOffset);
        if (segmentSize == 0)
            return null;
        return new TcpStatus(
            info[retransmitsOffset],
            info[probesOffset],
            TimeSpan.FromMilliseconds(*(uint*)(info + lastDataOffset)),
            TimeSpan.FromMilliseconds(*(uint*)(info + lastAckOffset)),
            TimeSpan.FromMilliseconds(*(uint*)(info + lastSendOffset)),
            HasOutput: *(uint*)(info + unackedOffset) != 0 || *(uint*)(info + notSentOffset) != 0,
            BytesAcked: *(long*)(info + bytesAckedOffset),
            IsPeerWindowOpen: *(uint*)(info + peerWindowOffset) >= segmentSize
        );
    }

    internal static AddressFamily GetFamily(int descriptor)
    {
        int domain;
        uint length = sizeof(int);
        if (Libc.GetSocketOption(descriptor, Libc.SolSocket, SoDomain, &domain, &length) != 0)
            return AddressFamily.Unspecified;
        return domain switch
        {
            DomainUnix => AddressFamily.Unix,
            DomainIp6 => AddressFamily.InterNetworkV6,
            _ => AddressFamily.InterNetwork,
        };
    }
}
