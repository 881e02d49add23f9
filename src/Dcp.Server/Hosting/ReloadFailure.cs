using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Hosting;

/// <summary>Reports a failed reload in the log, in SHOW PROBLEMS and on the web page.</summary>
internal static class ReloadFailure
{
    /// <returns>The same problems.</returns>
    internal static IReadOnlyList<ConfigProblem> Report(
        PoolerLog log,
        string file,
        IReadOnlyList<ConfigProblem> problems
    )
    {
        ConfigProblem[] errors = [.. problems.Where(problem => problem.Severity == ProblemSeverity.Error)];
        var moreErrorsText = errors.Length > 1 ? $" (and {Plural.Format(errors.Length - 1, "more error")})" : "";
        _ = log.Problems.Add(
            new Problem(ProblemKind.Config, Severity.Warning, file)
            {
                Summary =
                    $"the configuration was not reloaded, and the previous one is still in use: {errors[0]}{moreErrorsText}",
                Remedy = "Correct the file, and run RELOAD. 'dcp check' lists all errors.",
            }
        );
        log.Error(
            $"configuration not reloaded: {Plural.Format(errors.Length, "error")}; the previous one is still in use"
        );
        return problems;
    }
}
