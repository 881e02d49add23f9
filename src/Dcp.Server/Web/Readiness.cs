using Dcp.Server.Admin;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>
/// Answers supervisors and load balancers, without a login. <c>/health</c>: the process and each of its reactors
/// respond. <c>/ready</c>: dcp should get new clients. That is not so during a shutdown, while one of its addresses is
/// drained, or if no user can log in. Neither depends on the database.
/// </summary>
internal sealed class Readiness(IPoolerControl control, TimeProvider clock)
{
    private static readonly TimeSpan s_reactorLimit = TimeSpan.FromSeconds(2);

    internal async Task HealthAsync(HttpContext context)
    {
        try
        {
            await Task.WhenAll(control.Host.Reactors.Select(reactor => ReactorCall.RunAsync(reactor, () => true)))
                .WaitAsync(s_reactorLimit, clock);
            await Reply.TextAsync(context, StatusCodes.Status200OK, "healthy\n");
        }
        catch (TimeoutException)
        {
            await Reply.TextAsync(context, StatusCodes.Status503ServiceUnavailable, "an event loop is unresponsive\n");
        }
    }

    internal Task ReadyAsync(HttpContext context) =>
        WhyNot() is { } reason
            ? Reply.TextAsync(context, StatusCodes.Status503ServiceUnavailable, $"{reason}\n")
            : Reply.TextAsync(context, StatusCodes.Status200OK, "ready\n");

    /// <summary>The reason why dcp should get no clients; null if it should.</summary>
    internal string? WhyNot() => control.IsShuttingDown ? "shutting down" : control.Host.WhyNotReady;
}
