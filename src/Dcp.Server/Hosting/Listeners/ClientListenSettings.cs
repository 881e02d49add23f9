using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;

namespace Dcp.Server.Hosting;

/// <summary>The options of the sockets on which clients are accepted.</summary>
internal static class ClientListenSettings
{
    internal static ListenSettings From(PoolerSettings settings) =>
        new()
        {
            Backlog = settings.ListenBacklog,
            ReusePort = settings.SoReusePort,
            DeferAccept = settings.TcpDeferAccept,
            UnixGroupId =
                settings.UnixSocketGroup.Length > 0 ? SystemAccount.GetGroupId(settings.UnixSocketGroup) : null,
            UnixMode = (UnixFileMode)settings.UnixSocketMode,
            SocketSettings = SocketOptions.From(settings),
        };
}
