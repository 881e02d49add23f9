using Dcp.Server.Telemetry;

namespace Dcp.Server.Admin.Shows;

/// <summary>The problems on this host, present and past, since the start.</summary>
internal sealed class ProblemsShow()
    : Show(
        "PROBLEMS",
        "kind = log, listen, dns, database, files, hosts, config, password, state or audit; or a "
            + "[cause of slowness](troubleshooting.md#why-is-my-application-slow): login, pool, busy, transaction, "
            + "lock, pinned, overload or wait",
        "subject = the file, address, name, database or pool",
        "since = start time",
        "until = end time; NULL if ongoing",
        "count:int8 = occurrences; for kind log, lines lost",
        "text = description and suggested fix"
    )
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        await context.Control.Diagnostics.WatchAsync();
        return GetRows(context);
    }

    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        context.Host.Log.Problems.All.Select(problem =>
            new[]
            {
                problem.Kind.ToLabel(),
                problem.Subject,
                Cell.Format(problem.StartedAt),
                problem.EndedAt is { } until ? Cell.Format(until) : null,
                Cell.Format(problem.Count),
                problem.Text,
            }
        );
}
