using Dcp.Server.Admin;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>
/// Answers supervisors and load balancers, without a login. <c>/health</c>: the process and each of its reactors
/// respond. <c>/ready</c>: dcp should get new clients. It fails during a shutdown, while an address is drained, if no
/// user can log in, and while dcp is full or stuck. Neither endpoint depends on the database.
/// </summary>
internal sealed class HealthEndpoints(IPoolerControl control, TimeProvider clock)
{
    private static readonly TimeSpan s_reactorTimeout = TimeSpan.FromSeconds(2);

    internal async Task HealthAsync(HttpContext context)
    {
        try
        {
            await Task.WhenAll(control.Host.Reactors.Select(reactor => ReactorCall.RunAsync(reactor, () => true)))
                .WaitAsync(s_reactorTimeout, clock);
            await HttpReply.WriteTextAsync(context, StatusCodes.Status200OK, "healthy\n");
        }
        catch (TimeoutException)
        {
            await HttpReply.WriteTextAsync(
                context,
                StatusCodes.Status503ServiceUnavailable,
                "an event loop is unresponsive\n"
            );
        }
    }

    internal Task ReadyAsync(HttpContext context) =>
        GetNotReadyReason() is { } reason
            ? HttpReply.WriteTextAsync(context, StatusCodes.Status503ServiceUnavailable, $"{reason}\n")
            : HttpReply.WriteTextAsync(context, StatusCodes.Status200OK, "ready\n");

    /// <summary>The reason why dcp should get no clients; null if it should.</summary>
    internal string? GetNotReadyReason() =>
        control.IsShuttingDown ? "shutting down" : control.Host.NotReadyReason ?? control.Host.OverloadReason;
}
