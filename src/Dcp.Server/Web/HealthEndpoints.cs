using Dcp.Server.Admin;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web;

/// <summary>
/// Answers supervisors and load balancers, without a login. <c>/health</c>: the process and each of its reactors
/// respond. <c>/ready</c>: dcp should get new clients. It fails during a shutdown, while an address is drained, if no
/// user can log in, and while a reactor is stuck. Neither endpoint depends on the database or on the load, because
/// many load balancers cut all connections of a target that fails.
/// </summary>
internal sealed class HealthEndpoints(IPoolerControl control)
{
    internal Task HealthAsync(HttpContext context) => ReplyAsync(context, control.Host.UnhealthyReason, "healthy");

    internal Task ReadyAsync(HttpContext context) => ReplyAsync(context, GetNotReadyReason(), "ready");

    /// <summary>The reason why dcp should get no clients; null if it should.</summary>
    internal string? GetNotReadyReason() =>
        control.IsShuttingDown ? "shutting down" : control.Host.NotReadyReason ?? control.Host.UnhealthyReason;

    private static Task ReplyAsync(HttpContext context, string? failure, string success) =>
        failure is null
            ? HttpReply.WriteTextAsync(context, StatusCodes.Status200OK, $"{success}\n")
            : HttpReply.WriteTextAsync(context, StatusCodes.Status503ServiceUnavailable, $"{failure}\n");
}
