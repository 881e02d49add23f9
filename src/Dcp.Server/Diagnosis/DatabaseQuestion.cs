using System.Globalization;
using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Server.Diagnosis;

/// <summary>
/// Asks a host what its sessions do, on a <see cref="SideConnection"/>. On the first reactor.
/// </summary>
internal static class DatabaseQuestion
{
    /// <summary>One look at a busy database is chance, so there are several, 25 ms apart.</summary>
    private const int Samples = 8;

    /// <summary>Users can change the defaults of their role, so the questions rely on none of them.</summary>
    private const string Begin =
        "SET search_path = pg_catalog, pg_temp; SET application_name = 'dcp diagnosis'; SET statement_timeout = 3000";

    private const string Active = """
        SELECT 1 WHERE pg_sleep(0.025) IS NULL;
        SELECT pid, wait_event_type, left(query, 1000) FROM pg_stat_activity
        WHERE state = 'active' AND backend_type = 'client backend' AND pid <> pg_backend_pid()
        """;

    /// <summary>Idle sessions come last, because only the first rows are kept.</summary>
    private const string Sessions = """
        SELECT pid, application_name, state, floor(extract(epoch FROM clock_timestamp() - state_change))::bigint,
            left(query, 1000),
            CASE WHEN wait_event_type = 'Lock' OR state IS NULL THEN array_to_string(pg_blocking_pids(pid), ' ') END
        FROM pg_stat_activity WHERE datname IS NOT NULL AND pid <> pg_backend_pid()
        ORDER BY state IS NOT DISTINCT FROM 'idle', state IS NULL
        """;

    /// <summary>Asks the host that has most of the pool's servers.</summary>
    internal static async Task<DatabaseView> AskAsync(Pool pool)
    {
        var (host, own) = SideConnection.ChooseHost(pool);
        DatabaseView view = new(host, pool.Reactors[0].Clock.GetTimestamp());
        if (own.FirstOrDefault(server => !server.Dialect.HasActivityViews) is { } other)
            return view with { Failure = $"this is not supported on {other.Dialect.Name}" };
        var (session, failure) = await SideConnection.OpenAsync(pool, host);
        if (session is null)
            return view with { Failure = failure };
        using (session)
            return await ReadAsync(session, view, [.. own.Select(server => server.ProcessId)]);
    }

    /// <param name="own">The processes of the pool's servers.</param>
    private static async Task<DatabaseView> ReadAsync(CheckSession session, DatabaseView view, HashSet<int> own)
    {
        var (rows, failure) = await session.AskAsync(Begin);
        List<(bool IsOwn, string? Wait, string? Text)> seen = [];
        for (var i = 0; i < Samples && failure is null; i++)
        {
            (rows, failure) = await session.AskAsync(Active);
            seen.AddRange(
                rows.Where(row => row.Length == 3).Select(row => (own.Contains(Number(row[0])), row[1], row[2]))
            );
        }

        if (failure is null)
            (rows, failure) = await session.AskAsync(Sessions);
        if (failure is not null)
            return view with { Failure = SideConnection.TextOf(failure) };
        var blocked = seen.FindAll(one => one is { IsOwn: true, Wait: "Lock" });
        return view with
        {
            Working = (double)seen.Count(one => one.Wait is null or "IO" or "LWLock" or "IPC") / Samples,
            Blocked = (double)blocked.Count / Samples,
            TopStatement = Commonest(seen.Where(one => one.IsOwn).Select(one => one.Text)),
            TopBlocked = Commonest(blocked.Select(one => one.Text)),
            Backends = rows.Where(row => row.Length == 6)
                .Select(BackendOf)
                .DistinctBy(backend => backend.Process)
                .ToDictionary(backend => backend.Process),
        };
    }

    private static Backend BackendOf(string?[] row) =>
        new(
            Number(row[0]),
            row[1] ?? "",
            row[2],
            TimeSpan.FromSeconds(Number(row[3])),
            row[2] is null ? null : ShapeOf(row[4]),
            [.. (row[5] ?? "").Split(' ', StringSplitOptions.RemoveEmptyEntries).Select(Number)]
        );

    private static string? Commonest(IEnumerable<string?> texts) =>
        texts.Select(ShapeOf).OfType<string>().GroupBy(shape => shape).MaxBy(same => same.Count())?.Key;

    /// <summary>The text without its values, which no screen and no log may show.</summary>
    private static string? ShapeOf(string? text) =>
        string.IsNullOrEmpty(text) ? null : KnownShape.Of(Encoding.UTF8.GetBytes(text)).Text;

    private static int Number(string? text) =>
        int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : 0;
}
