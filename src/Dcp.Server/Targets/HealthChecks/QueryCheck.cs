namespace Dcp.Server.Targets.HealthChecks;

/// <summary>
/// Logs in and runs a query. Also finds out the host's role. Most servers report at login whether they are a standby,
/// and a primary is asked for its timeline.
/// </summary>
internal static class QueryCheck
{
    internal static async Task<CheckResult> RunAsync(CheckRequest request)
    {
        var (session, failure) = await CheckSession.OpenAsync(request.ToConnectRequest());
        if (failure?.CheckResult is { LacksPassword: true } withoutLogin)
            return withoutLogin with { Passed = true, Code = "L7OK" };
        if (session is null)
            return failure!.CheckResult;
        using (session)
        {
            var probe = RoleProbe.For(session);
            var queryRole = request.QueriesRole;
            var info = await probe.RunAsync(
                session.LoginParameters,
                queryRole,
                queryRole && !request.IsTimelineDenied,
                queryRole && request.HasKnownTimeline
            );
            var (rows, error) = await session.QueryAsync(request.Config.Query);
            var firstCell = rows is [[var cell, ..], ..] ? cell : null;
            var result = error
                ?? (
                    request.Config.ExpectedValue is not { } expected || firstCell == expected
                        ? CheckResult.Pass("L7OK", firstCell ?? "")
                        : CheckResult.Fail(
                            "L7STS",
                            $"returned {firstCell ?? "nothing"}, expected {request.Config.ExpectedValue}"
                        )
                );
            return result with { HostInfo = info, IsTimelineDenied = probe.IsTimelineDenied };
        }
    }
}
