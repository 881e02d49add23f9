using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Pools;

/// <summary>The settings that begin with tcp_, for clients and servers.</summary>
internal static class SocketOptions
{
    internal static SocketSettings From(PoolerSettings settings) =>
        new()
        {
            KeepAlive = settings.TcpKeepAlive,
            KeepAliveCount = settings.TcpKeepCnt,
            KeepAliveIdle = settings.TcpKeepIdle,
            KeepAliveInterval = settings.TcpKeepIntvl,
            UserTimeout = settings.TcpUserTimeout,
            BufferSize = settings.TcpSocketBuffer,
        };

    /// <summary>A socket from another process keeps its options, except for a timeout that is no longer set.</summary>
    internal static void OnInherited(Connection connection, PoolerSettings settings)
    {
        if (settings.TcpUserTimeout == TimeSpan.Zero)
            connection.ClearUserTimeout();
    }
}
