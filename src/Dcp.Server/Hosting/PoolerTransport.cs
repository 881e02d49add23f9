using Dcp.Net;
using Dcp.Server.Config;
using Microsoft.Extensions.Logging;

namespace Dcp.Server.Hosting;

/// <summary>Creates the transport that a pooler's settings ask for.</summary>
internal static class PoolerTransport
{
    /// <summary>
    /// The usual number of reactors. On a small machine the database needs the cores. A single reactor also uses the
    /// least CPU per transaction, because it combines more work in each system call. On a large host,
    /// many reactors would keep taking each other's servers.
    /// </summary>
    private static int DefaultReactorCount => Math.Clamp(Environment.ProcessorCount / 4, 1, 4);

    internal static Transport Create(PoolerSettings settings, ILogger logger) =>
        TransportFactory.Create(
            new TransportSettings
            {
                Kind = settings.Transport switch
                {
                    TransportChoice.IoUring => TransportKind.IoUring,
                    TransportChoice.Sockets => TransportKind.Sockets,
                    _ => TransportKind.Auto,
                },
                ReactorCount = settings.ReactorCount is > 0 and var reactorCount ? reactorCount : DefaultReactorCount,
                Log = text => logger.LogInformation("{Text}", text),
            }
        );
}
