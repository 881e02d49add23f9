using System.Buffers;
using System.IO.Pipelines;
using System.Net;
using Dcp.Server.Admin;
using Dcp.Server.Frontends;
using Microsoft.AspNetCore.Connections;
using Microsoft.AspNetCore.Connections.Features;

namespace Dcp.Server.Web;

/// <summary>
/// Skips the PROXY header of a load balancer in accept_proxy_from. Some send one with their health checks, whatever the
/// port, and others do not. Because the header is optional, a client could have written it, so its address is ignored.
/// </summary>
/// <param name="timeout">Time limit for the first bytes.</param>
internal sealed class ProxyHeaderSkipper(IPoolerControl control, TimeProvider clock, TimeSpan timeout)
{
    internal async Task ServeAsync(ConnectionContext connection, ConnectionDelegate next)
    {
        if (
            connection.RemoteEndPoint is IPEndPoint peer
            && control.Host.Settings.AcceptProxyFrom.Contains(peer.Address)
        )
        {
            using CancellationTokenSource deadline = new(timeout, clock);
            using var linkedSource = CancellationTokenSource.CreateLinkedTokenSource(
                deadline.Token,
                connection.Features.Get<IConnectionLifetimeNotificationFeature>()?.ConnectionClosedRequested ?? default
            );
            try
            {
                await SkipHeaderAsync(connection.Transport.Input, linkedSource.Token).ConfigureAwait(false);
            }
            catch (Exception exception) when (exception is OperationCanceledException or IOException)
            {
                // A health check that only connects ends like this.
                return;
            }
        }

        await next(connection).ConfigureAwait(false);
    }

    /// <summary>Leaves anything that is not a valid header to the web server.</summary>
    private static async Task SkipHeaderAsync(PipeReader input, CancellationToken cancellation)
    {
        long examinedLength = 0;
        while (true)
        {
            var readResult = await input.ReadAsync(cancellation).ConfigureAwait(false);
            var bytes = readResult.Buffer;
            var mayBeHeader = ProxyHeader.TryRead(bytes.ToArray(), out var length, out _);
            if (mayBeHeader && length > 0)
            {
                input.AdvanceTo(bytes.GetPosition(length));
                return;
            }

            if (!mayBeHeader || readResult.IsCompleted)
            {
                input.AdvanceTo(bytes.Start, bytes.GetPosition(examinedLength));
                return;
            }

            examinedLength = bytes.Length;
            input.AdvanceTo(bytes.Start, bytes.End);
        }
    }
}
