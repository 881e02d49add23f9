using Dcp.Server.Config;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Fails health checks that start a login while dcp is not ready. They treat every response as healthy except SQLSTATE
/// 57P03.
/// </summary>
internal static class HealthProbe
{
    /// <summary>The application_name of <c>dcp ready</c>.</summary>
    internal const string ApplicationName = "dcp ready";

    internal static StepOutcome CheckReadiness(ClientSession session, StartupParameters parameters)
    {
        var host = session.Host;
        if (session.DatabaseName == DcpConfig.ConsoleDatabase)
        {
            var isProbe = parameters.TryGet("application_name", out var name) && name == ApplicationName;
            if (!isProbe || (host.IsShuttingDown ? "shutting down" : host.NotReadyReason) is not { } reason)
                return StepOutcome.Done;
            return session.Fail(SqlState.CannotConnectNow, reason);
        }

        // pg_isready looks like any other client.
        if (host.Registry.Config is not { IsInContainer: true, HasNoUsers: true })
            return StepOutcome.Done;
        return session.Fail(SqlState.CannotConnectNow, "no user can log in");
    }
}
