using System.Globalization;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// Queries pg_stat_activity on a host, on a <see cref="SideConnection"/>. On the first reactor.
/// </summary>
internal static class ActivityProbe
{
    /// <summary>One sample of a busy database is unreliable, so there are several, 25 ms apart.</summary>
    private const int SampleCount = 8;

    /// <summary>Users can change the defaults of their role, so the queries rely on none of them.</summary>
    internal const string SetupSql =
        "SET search_path = pg_catalog, pg_temp; SET application_name = 'dcp diagnosis'; SET statement_timeout = 3000";

    internal const string ActiveSql = """
        SELECT 1 WHERE pg_sleep(0.025) IS NULL;
        SELECT pid, wait_event_type, left(query, 1000) FROM pg_stat_activity
        WHERE state = 'active' AND backend_type = 'client backend' AND pid <> pg_backend_pid()
        """;

    /// <summary>Idle sessions come last, because only the first rows are kept.</summary>
    internal const string SessionsSql = """
        SELECT pid, application_name, state, floor(extract(epoch FROM clock_timestamp() - state_change))::bigint,
            left(query, 1000),
            CASE WHEN wait_event_type = 'Lock' OR state IS NULL THEN array_to_string(pg_blocking_pids(pid), ' ') END
        FROM pg_stat_activity WHERE datname IS NOT NULL AND pid <> pg_backend_pid()
        ORDER BY state IS NOT DISTINCT FROM 'idle', state IS NULL
        """;

    /// <summary>Probes the host that has most of the pool's servers.</summary>
    internal static async Task<ActivitySnapshot> RunAsync(Pool pool)
    {
        var (host, poolServers) = SideConnection.ChooseHost(pool);
        ActivitySnapshot snapshot = new(host, pool.Reactors[0].Clock.GetTimestamp());
        if (poolServers.FirstOrDefault(server => !server.Dialect.HasActivityViews) is { } unsupportedServer)
            return snapshot with { FailureReason = $"this is not supported on {unsupportedServer.Dialect.Name}" };
        var (session, failure) = await SideConnection.OpenAsync(pool, host);
        if (session is null)
            return WithFailure(snapshot, failure!);
        using (session)
            return await ReadAsync(session, snapshot, [.. poolServers.Select(server => server.ProcessId)]);
    }

    /// <param name="poolPids">The backend PIDs of the pool's servers.</param>
    private static async Task<ActivitySnapshot> ReadAsync(
        CheckSession session,
        ActivitySnapshot snapshot,
        HashSet<int> poolPids
    )
    {
        var hasTimeout = ServerVersion.GetMajor(session.LoginParameters) >= ServerVersion.TransactionTimeout;
        var (rows, failure) = await session.QueryAsync(
            hasTimeout ? $"SET transaction_timeout = 0; {SetupSql}" : SetupSql
        );
        List<(bool IsFromPool, string? WaitEventType, string? Text)> samples = [];
        for (var i = 0; i < SampleCount && failure is null; i++)
        {
            (rows, failure) = await session.QueryAsync(ActiveSql);
            samples.AddRange(
                rows.Where(row => row.Length == 3).Select(row => (poolPids.Contains(ParseInt(row[0])), row[1], row[2]))
            );
        }

        if (failure is null)
            (rows, failure) = await session.QueryAsync(SessionsSql);
        if (failure is not null)
            return WithFailure(snapshot, failure);
        var blockedSamples = samples.FindAll(sample => sample is { IsFromPool: true, WaitEventType: "Lock" });
        return snapshot with
        {
            MeanActiveCount =
                (double)samples.Count(sample => sample.WaitEventType is null or "IO" or "LWLock" or "IPC")
                / SampleCount,
            MeanBlockedCount = (double)blockedSamples.Count / SampleCount,
            TopStatement = FindMostCommon(samples.Where(sample => sample.IsFromPool).Select(sample => sample.Text)),
            TopBlockedStatement = FindMostCommon(blockedSamples.Select(sample => sample.Text)),
            Backends = rows.Where(row => row.Length == 6)
                .Select(ParseBackend)
                .DistinctBy(backend => backend.ProcessId)
                .ToDictionary(backend => backend.ProcessId),
        };
    }

    private static ActivitySnapshot WithFailure(ActivitySnapshot snapshot, CheckResult failure) =>
        snapshot with
        {
            FailureReason = SideConnection.DescribeFailure(failure),
            IsTimeout = failure.IsTimeout,
        };

    private static Backend ParseBackend(string?[] row) =>
        new(
            ParseInt(row[0]),
            row[1] ?? "",
            row[2],
            TimeSpan.FromSeconds(ParseInt(row[3])),
            row[2] is null ? null : Fingerprint(row[4]),
            [.. (row[5] ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(ParseInt)]
        );

    private static string? FindMostCommon(IEnumerable<string?> texts) =>
        texts
            .Select(Fingerprint)
            .OfType<string>()
            .GroupBy(fingerprint => fingerprint)
            .MaxBy(group => group.Count())
            ?.Key;

    /// <summary>The text without its values, which no screen and no log may show.</summary>
    private static string? Fingerprint(string? text) =>
        string.IsNullOrEmpty(text) ? null : StoredFingerprint.FromSql(Encoding.UTF8.GetBytes(text)).Text;

    private static int ParseInt(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
