namespace Dcp.Server.Config.Validation;

/// <summary>Checks frontends and their servers.</summary>
internal static class FrontendChecks
{
    public static void Run(DcpConfig config, ConfigDraft draft)
    {
        foreach (var frontend in config.Frontends)
        {
            var frontendTitle = $"frontend \"{frontend.Name}\"";
            foreach (var server in frontend.Servers)
                CheckServer(server, frontendTitle, draft.Problems);
            if (frontend.Servers.Count > 0 && frontend.Servers.All(server => server.IsBackup || server.Weight == 0))
                draft.Problems.Warning(frontend.At, $"{frontendTitle}: every server is a backup or has weight 0");
            if (frontend.IdleTimeout == TimeSpan.Zero)
                draft.Problems.Note(
                    frontend.At,
                    $"{frontendTitle} has neither timeout_client nor timeout_server, so connections of dead clients stay open "
                        + "until TCP keepalive detects them"
                );
        }
    }

    private static void CheckServer(TargetEntry server, string frontendTitle, ProblemList problems) =>
        ValidateHealthCheck(
            server.Check,
            new EntryProblems(problems, server.At, $"{frontendTitle}: server \"{server.Name}\"")
        );

    /// <summary>Checks the parts of a health check against each other.</summary>
    public static void ValidateHealthCheck(CheckConfig check, EntryProblems problems)
    {
        if (check.IsEnabled && check.Timeout > check.Interval)
            problems.Note("check_timeout is longer than inter; the interval starts only when the previous check ends");
        if (check.ExpectedValue is not null && check.Method.Kind != CheckKind.Query)
            problems.Warning("check_expect has no effect without check=query");
        if (check.ExpectedStatus is not null && check.Method.Kind != CheckKind.Http)
            problems.Warning("check_status has no effect without an HTTP check");
    }
}
