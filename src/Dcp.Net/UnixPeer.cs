using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>The process at the other end of a Unix socket.</summary>
public readonly record struct UnixPeer(int ProcessId, uint UserId)
{
    /// <summary>Asks the kernel; null if the socket is closed.</summary>
    public static unsafe UnixPeer? Find(int fd)
    {
        Libc.Credentials credentials;
        var length = (uint)sizeof(Libc.Credentials);
        return fd >= 0 && Libc.GetSocketOption(fd, Libc.SolSocket, Libc.SoPeerCredentials, &credentials, &length) == 0
            ? new(credentials.ProcessId, credentials.UserId)
            : null;
    }
}
