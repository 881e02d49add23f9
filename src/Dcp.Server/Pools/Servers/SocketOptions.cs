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
}
