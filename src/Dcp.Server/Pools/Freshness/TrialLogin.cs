using Dcp.Net;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>Finds out whether a pool could open a server, without taking a slot under dcp's limits.</summary>
internal static class TrialLogin
{
    /// <summary>Null if a new server on this host would be of use. On that reactor.</summary>
    internal static async Task<CheckResult?> RunAsync(Pool pool, Reactor reactor, TargetState? host)
    {
        if (host?.EndPoint is not { } endPoint)
            return CheckResult.Fail("");

        var (session, failure) = await SideConnection.OpenAsync(pool, reactor, host.Entry.Target, endPoint);
        using (session)
        {
            var role = session is null ? null : TargetRole.FromParameters(session.LoginParameters);
            return role?.Satisfies(pool.Database.Config.SessionAttrs) == false ? CheckResult.Fail("") : failure;
        }
    }
}
