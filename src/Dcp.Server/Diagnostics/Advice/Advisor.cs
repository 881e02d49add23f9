using Dcp.Server.Config;
using Dcp.Server.Session;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Diagnostics;

/// <summary>The advice for one application.</summary>
/// <param name="Size">The new size of its pool; null if that stays.</param>
/// <param name="Line">The line for [databases].</param>
/// <param name="GlobalLine">A line for [pgbouncer]; null if the application needs none.</param>
/// <param name="Gaps">Sentences on traffic that the advice does not cover; empty if there is none.</param>
/// <param name="NextSteps">Sentences on what the line needs besides a reload; empty if it needs nothing.</param>
/// <param name="TotalSize">The sum of the advised sizes of all observed pools; null if one has no limit.</param>
internal sealed record ApplicationAdvice(
    ObservedApplication Application,
    TimeSpan ObservedFor,
    TimeSpan LongestPin,
    StateAdvice[] State,
    int? Size,
    string Reason,
    string Line,
    string? GlobalLine,
    string Gaps,
    string NextSteps,
    long? TotalSize
);

/// <summary>Turns the observed traffic into advice, for the present configuration. Any thread.</summary>
internal static class Advisor
{
    /// <summary>The advice for all applications, by database, user and name. Empty without observe_traffic.</summary>
    /// <inheritdoc cref="EntryLine.Format"/>
    internal static async Task<ApplicationAdvice[]> AdviseAsync(SessionHost host, bool isAdmin = false)
    {
        if (host.Traffic is not { } traffic)
            return [];

        var oldClients = (await host.CollectAsync(Inspect)).OfType<OldModeClient>().ToLookup(client => client.Pool);
        var (config, reactor) = (host.Registry.Config, host.Reactors[0]);
        EntryAdvice[] entries =
        [
            .. from application in traffic.GetApplications()
            where application.HasTraffic
            group application by application.Pool into applications
            group applications by applications.Key.Database into pools
            let entry = config.FindDatabase(pools.Key)
            where entry is not null
            select new EntryAdvice(
                config,
                entry,
                [.. pools.Select(pool => new PoolTraffic(host, entry, pool, oldClients))]
            ),
        ];
        long[] sizes = [.. entries.SelectMany(entry => entry.Pools.Select(entry.GetMaxServers))];
        var observedFor = reactor.Elapsed(traffic.StartedAt, reactor.Clock.GetTimestamp());
        return
        [
            .. from entry in entries
            let line = entry.FormatLine(isAdmin)
            from pool in entry.Pools
            from application in pool.Applications
            let state = pool.State[application].ToArray()
            orderby pool.Observed.Database, application.User, application.Name
            select new ApplicationAdvice(
                application,
                observedFor,
                reactor.Elapsed(0, application.LongestPin),
                state,
                entry.GetSize(pool),
                entry.Explain(pool),
                line,
                NeedsStatementTracking(config, entry.Mode, state) ? "max_prepared_statements = 200" : null,
                string.Join(' ', DescribeGaps(traffic, application)),
                entry.DescribeNextSteps(),
                sizes.Contains(0) ? null : sizes.Sum()
            ),
        ];
    }

    private static OldModeClient? Inspect(ClientSession session)
    {
        session.Lease.Observer?.RecordPinDuration();
        return session.Pool is { } pool && ModeChange.HasOldMode(session) ? new(pool, !session.IsStateKnown) : null;
    }

    private static bool NeedsStatementTracking(DcpConfig config, PoolMode mode, StateAdvice[] state) =>
        config.Pooler.MaxPreparedStatements == 0
        && mode != PoolMode.Session
        && Array.Exists(state, item => item.Use.Kind == SessionStateKind.NamedStatement);

    private static IEnumerable<string> DescribeGaps(ObservedTraffic traffic, ObservedApplication application)
    {
        if (application.Pool.Catalog.Problem is { } problem)
            yield return "dcp could not read the catalog, so it may miss state in functions and triggers: "
                + $"{Printable.Sanitize(problem)}.";

        if (application.EarlierClientCount is > 0 and var clientCount)
            yield return $"{Plural.Format(clientCount, "client")} connected before observing began, "
                + "and may have more state.";

        // A busy application always sends a few statements before the catalog is read, and repeats them later.
        if (application.UncheckedCount * 100 > application.Concurrency.TransactionCount)
            yield return $"dcp could not fully analyze {Plural.Format(application.UncheckedCount, "statement")}.";

        if (traffic.HasSkippedPools)
            yield return $"dcp observes only the first {ObservedTraffic.MaxPools} pools.";
    }
}
