using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>Converts two samples to the lines of a screen: the present state, and the events between them.</summary>
/// <param name="before">Null if there is only one sample, so that no rate is known.</param>
/// <param name="elapsedSeconds">The time between the two samples.</param>
internal sealed class TopScreen(TopSample? before, TopSample now, double elapsedSeconds)
{
    private const string ConsoleDatabase = "pgbouncer";
    private const int MaxHolders = 8;
    private const int MaxStatements = 8;

    private readonly IReadOnlyDictionary<(string, string, string), TopLatencies> _latencies = TopLatencies.Between(
        before,
        now
    );

    private readonly TopStateCosts _stateCosts = new(before, now, elapsedSeconds);

    /// <summary>The lines about the whole process, which are always visible.</summary>
    /// <param name="timeText">The time of these stats.</param>
    /// <param name="isStale">The stats are old, because the last read failed.</param>
    /// <param name="width">The width of the screen.</param>
    internal IEnumerable<TopCell[]> GetHeaderLines(string timeText, bool isStale = false, int width = int.MaxValue)
    {
        var pools = GetPools().ToList();
        var state =
            isStale ? new TopCell("no response since", TopStyle.Bad)
            : now.FindRow("STATE", ("key", "paused"))?.Text("value") == "yes" ? new TopCell("paused", TopStyle.Warning)
            : now.FindRow("STATE", ("key", "suspended"))?.Text("value") == "yes"
                ? new TopCell("suspended", TopStyle.Warning)
            : new TopCell("active", TopStyle.Good);
        var waitingCount = pools.Sum(pool => pool.Number("cl_waiting"));
        yield return
        [
            new($"{now.Version}  ", TopStyle.Heading),
            state,
            isStale ? $" {timeText}" : $"  {now.FindRow("STATE", ("key", "transport"))?.Text("value")}  {timeText}",
        ];
        var resettingCount = pools.Sum(pool => pool.Number("sv_tested"));
        TopCell[] connectionCells =
        [
            $"clients {TopNumbers.FormatCount(pools.Sum(CountClients))}: "
                + $"{TopNumbers.FormatCount(pools.Sum(pool => pool.Number("cl_active")))} active ",
            new(
                $"{TopNumbers.FormatCount(waitingCount)} waiting",
                waitingCount > 0 ? TopStyle.Warning : TopStyle.Plain
            ),
            $"   servers {TopNumbers.FormatCount(pools.Sum(pool => pool.Number("sv_active")))} active "
                + $"{TopNumbers.FormatCount(pools.Sum(pool => pool.Number("sv_idle") + pool.Number("sv_used")))} idle"
                + (resettingCount > 0 ? $" {TopNumbers.FormatCount(resettingCount)} resetting" : ""),
        ];
        var ratesText =
            $"{FormatTotalRate("xact_count")} tx/s  {FormatTotalRate("query_count")} queries/s   in "
            + $"{FormatTotalRate("bytes_received", TopNumbers.FormatBytes)}B/s  out {FormatTotalRate("bytes_sent", TopNumbers.FormatBytes)}B/s";
        if (connectionCells.Sum(cell => cell.Text.Length) + 3 + ratesText.Length <= width)
        {
            yield return [.. connectionCells, $"   {ratesText}"];
        }
        else
        {
            yield return connectionCells;
            yield return [ratesText];
        }

        foreach (var line in TopProblems.GetLines(now, width))
            yield return line;
    }

    /// <summary>The tables, which may be longer than the screen.</summary>
    /// <param name="filter">Only show rows with this text; empty for all.</param>
    internal IEnumerable<TopCell[]> GetBodyLines(int width, TopOrder order = TopOrder.Waiting, string filter = "") =>
        new[]
        {
            BuildPoolTable(order),
            BuildHolderTable(),
            new TopApplications(before, now, elapsedSeconds).BuildTable(),
            BuildLatencyTable(),
            _stateCosts.BuildPoolTable(),
            _stateCosts.BuildCauseTable(),
            BuildStatementTable(),
            BuildFrontendTable(),
            BuildTargetTable(),
            BuildNodeTable(),
        }
            .Select(table => table.GetLines(width, filter).ToList())
            .Where(lines => lines.Count > 0)
            .SelectMany(lines => lines.Prepend([]));

    private IEnumerable<TopRow> GetPools() => now["POOLS"].Where(pool => pool.Text("database") != ConsoleDatabase);

    private static double CountClients(TopRow pool) => pool.Number("cl_active") + pool.Number("cl_waiting");

    private TopTable BuildPoolTable(TopOrder order)
    {
        TopTable table = new(
            "POOL",
            "USER",
            ">CLIENTS",
            ">WAITING",
            ">LONGEST",
            ">ACTIVE",
            ">IDLE",
            ">SIZE",
            ">TX/S",
            new(">QUERIES/S", 1),
            new(">RESETTING", 2),
            new(">LOGIN", 2),
            new("MODE", 3)
        );
        foreach (
            var pool in GetPools()
                .OrderByDescending(pool => order == TopOrder.Waiting ? pool.Number("cl_waiting") : 0)
                .ThenBy(pool => order == TopOrder.Name ? pool.Text("database") : "", StringComparer.Ordinal)
                .ThenByDescending(pool => order == TopOrder.Clients ? CountClients(pool) : 0)
                .ThenByDescending(pool => GetEventCount(pool, "total"))
                .ThenByDescending(pool => pool.Number("cl_active"))
        )
        {
            var waitingCount = pool.Number("cl_waiting");
            var maxWaitUs = (pool.Number("maxwait") * 1e6) + pool.Number("maxwait_us");
            table.Add(
                Sanitize(pool.Text("database")),
                Sanitize(pool.Text("user")),
                TopNumbers.FormatCount(CountClients(pool)),
                new(TopNumbers.FormatCount(waitingCount), waitingCount > 0 ? TopStyle.Warning : TopStyle.Plain),
                new(TopNumbers.FormatTime(maxWaitUs), maxWaitUs > 1e6 ? TopStyle.Bad : TopStyle.Plain),
                TopNumbers.FormatCount(pool.Number("sv_active")),
                TopNumbers.FormatCount(pool.Number("sv_idle") + pool.Number("sv_used")),
                pool.Has("pool_size") ? TopNumbers.FormatCount(pool.Number("pool_size")) : "",
                FormatPerSecond(GetEventCount(pool, "total")),
                FormatPerSecond(GetEventCount(pool, "server")),
                TopNumbers.FormatCount(pool.Number("sv_tested")),
                TopNumbers.FormatCount(pool.Number("sv_login")),
                pool.Text("pool_mode")
            );
        }

        return table;
    }

    /// <summary>Lists the clients that have held a server in the same state for a second or more.</summary>
    private TopTable BuildHolderTable()
    {
        TopTable table = new("SERVER HELD BY", ">CLIENT", new("POOL", 2), new(">PID", 1), "STATE", ">FOR", "STATEMENT");
        var poolsWithWaiters = GetPools()
            .Where(pool => pool.Number("cl_waiting") > 0)
            .Select(pool => (pool.Text("database"), pool.Text("user")))
            .ToHashSet();

        // In session pooling all clients keep their server, which only matters if others wait.
        var holders = now["HOLDERS"]
            .Where(row => row.Number("state_ms") >= 1000)
            .Where(row =>
                row.Text("state") is not ("keeps its server" or "replicating")
                || poolsWithWaiters.Contains((row.Text("database"), row.Text("user")))
            );
        var blocked = now["HOLDERS"]
            .Where(row => row.Has("blocked_by"))
            .DistinctBy(row => row.Text("blocked_by"))
            .Take(MaxHolders)
            .ToList();
        var blockers = now["HOLDERS"].Where(row => blocked.Exists(other => IsBlockedBy(other, row)));
        var shown = blockers.Union(holders).OrderBy(row => row.Has("blocked_by")).Take(MaxHolders).ToList();
        foreach (var row in shown)
        {
            var state =
                row.Has("blocked_by") ? DescribeBlocker(row, shown)
                : row.Text("state") == "keeps its server" ? row.Text("pinned")
                : row.Text("state");
            table.Add(
                Sanitize(row.Text("application_name") is { Length: > 0 } name ? name : row.Text("addr")),
                row.Text("id"),
                Sanitize($"{row.Text("database")}/{row.Text("user")}"),
                row.Text("server_pid"),
                new(Sanitize(state), state == "running" ? TopStyle.Plain : TopStyle.Warning),
                TopNumbers.FormatTime(row.Number("state_ms") * 1e3),
                Sanitize(row.Text("statement"))
            );
        }

        return table;
    }

    /// <summary>Names the blocker by its CLIENT, because a narrow screen has no column for the PID.</summary>
    private static string DescribeBlocker(TopRow row, List<TopRow> shown) =>
        shown.FindAll(other => IsBlockedBy(row, other)) is [var blocker]
            ? $"blocked by client {blocker.Text("id")}"
            : $"blocked by PID {row.Text("blocked_by")}";

    private static bool IsBlockedBy(TopRow row, TopRow other) =>
        row.Text("blocked_by") == other.Text("server_pid") && row.Text("database") == other.Text("database");

    private TopTable BuildLatencyTable()
    {
        TopTable table = new(
            "LATENCY",
            "USER",
            new(">WAIT p50", 2),
            ">WAIT p99",
            new(">QUERY p50", 1),
            new(">QUERY p99", 1),
            ">TX p50",
            ">TX p99",
            new(">LOGIN p99", 3),
            new(">SERVER LOGIN p99", 4)
        );
        foreach (
            var pool in GetPools()
                .Where(pool =>
                    GetEventCount(pool, "total") + GetEventCount(pool, "server") + GetEventCount(pool, "login") > 0
                )
        )
        {
            var waitP99 = GetLatencies(pool, "wait")?.GetQuantile(0.99) ?? 0;
            table.Add(
                Sanitize(pool.Text("database")),
                Sanitize(pool.Text("user")),
                FormatQuantile(pool, "wait", 0.5),
                new(FormatQuantile(pool, "wait", 0.99), waitP99 > 1e6 ? TopStyle.Bad : TopStyle.Plain),
                FormatQuantile(pool, "server", 0.5),
                FormatQuantile(pool, "server", 0.99),
                FormatQuantile(pool, "total", 0.5),
                FormatQuantile(pool, "total", 0.99),
                FormatQuantile(pool, "login", 0.99),
                FormatQuantile(pool, "server_login", 0.99)
            );
        }

        return table;
    }

    /// <summary>The statements that took most time in the database in the last hour.</summary>
    private TopTable BuildStatementTable()
    {
        TopTable table = new(
            "LAST HOUR",
            ">TIME",
            new(">CALLS", 2),
            ">MEAN",
            new(">LONGEST", 1),
            new(">WAITING", 3),
            new(">SENDING", 5),
            new(">ERRORS", 4),
            "STATEMENT"
        );
        var totalDatabaseMs = now["STATEMENTS"].Sum(row => row.Number("database_ms"));
        foreach (var row in now["STATEMENTS"].Where(row => row.Has("database")).Take(MaxStatements))
        {
            var totalMs = row.Number("total_ms");
            table.Add(
                Sanitize($"{row.Text("database")}/{row.Text("user")}"),
                FormatPercent(row.Number("database_ms"), totalDatabaseMs),
                TopNumbers.FormatCount(row.Number("calls")),
                TopNumbers.FormatTime(row.Number("mean_ms") * 1e3),
                TopNumbers.FormatTime(row.Number("max_ms") * 1e3),
                FormatPercent(row.Number("wait_ms"), totalMs),
                FormatPercent(row.Number("send_ms"), totalMs),
                TopNumbers.FormatCount(row.Number("errors")),
                Sanitize(row.Text("statement"))
            );
        }

        return table;

        static string FormatPercent(double part, double whole) => whole > 0 ? $"{part * 100 / whole:0}%" : "-";
    }

    private TopTable BuildFrontendTable()
    {
        TopTable table = new(
            "FRONTEND",
            ">CLIENTS",
            ">QUEUE",
            new(">LIMIT", 1),
            new(">NEW/S", 2),
            new(">IN/S", 3),
            new(">OUT/S", 3),
            ">ERRORS",
            new(">RETRIES", 4),
            ">UP"
        );
        foreach (var row in now["FRONTENDS"].OrderBy(row => row.Number("targets_up") > 0))
        {
            var oldRow = before?.FindRow("FRONTENDS", ("name", row.Text("name")));
            var targetsUp = row.Number("targets_up");
            table.Add(
                Sanitize(row.Text("name")),
                TopNumbers.FormatCount(row.Number("sessions")),
                new(
                    TopNumbers.FormatCount(row.Number("waiting")),
                    row.Number("waiting") > 0 ? TopStyle.Warning : TopStyle.Plain
                ),
                TopNumbers.FormatCount(row.Number("maxconn")),
                FormatRate(row, oldRow, "total_sessions", TopNumbers.FormatCount),
                FormatRate(row, oldRow, "bytes_in", TopNumbers.FormatBytes),
                FormatRate(row, oldRow, "bytes_out", TopNumbers.FormatBytes),
                TopNumbers.FormatCount(row.Number("errors")),
                TopNumbers.FormatCount(row.Number("retries")),
                new(
                    $"{targetsUp:0}/{row.Number("targets"):0}",
                    targetsUp == 0 ? TopStyle.Bad
                        : targetsUp < row.Number("targets") ? TopStyle.Warning
                        : TopStyle.Good
                )
            );
        }

        return table;
    }

    private TopTable BuildTargetTable()
    {
        TopTable table = new(
            "TARGET",
            new("ADDRESS", 2),
            "STATUS",
            new("ROLE", 1),
            ">CONNS",
            new(">WEIGHT", 4),
            new(">NEW/S", 5),
            new(">ERRORS", 3),
            new("CHECKS", 3),
            "LAST"
        );
        foreach (var row in now["TARGETS"].OrderBy(row => !TopReachability.IsDown(row)))
        {
            var oldRow = before?.FindRow(
                "TARGETS",
                ("owner", row.Text("owner")),
                ("kind", row.Text("kind")),
                ("name", row.Text("name")),
                ("address", row.Text("address"))
            );
            var status = row.Text("status");
            table.Add(
                Sanitize($"{row.Text("owner")}/{row.Text("name")}"),
                Sanitize(row.Text("address")),
                new(
                    TopReachability.IsUntried(row) ? "not tried yet" : status,
                    TopReachability.IsUntried(row) ? TopStyle.Faint
                        : status is "UP" or "no check" ? TopStyle.Good
                        : status.StartsWith("DOWN", StringComparison.Ordinal) ? TopStyle.Bad
                        : TopStyle.Warning
                ),
                Sanitize(row.Text("role")),
                TopNumbers.FormatCount(row.Number("connections")),
                row.Text("weight") + (row.Number("backup") > 0 ? "b" : ""),
                FormatRate(row, oldRow, "total_connections", TopNumbers.FormatCount),
                TopNumbers.FormatCount(row.Number("connect_errors")),
                row.Text("history"),
                new(Sanitize(row.Text("last_check")), TopStyle.Faint)
            );
        }

        return table;
    }

    private TopTable BuildNodeTable()
    {
        TopTable table = new("NODE", "STATE", "VERSION", "DETAIL");
        foreach (var row in now["NODES"])
        {
            var state = row.Text("state");
            table.Add(
                Sanitize(row.Text("node")),
                new(
                    state,
                    state is "self" or "member" ? TopStyle.Good
                        : state == "off" ? TopStyle.Faint
                        : TopStyle.Bad
                ),
                row.Text("version"),
                Sanitize(row.Text("detail"))
            );
        }

        return table;
    }

    private TopLatencies? GetLatencies(TopRow pool, string kind) =>
        _latencies.GetValueOrDefault((pool.Text("database"), pool.Text("user"), kind));

    private double GetEventCount(TopRow pool, string kind) => GetLatencies(pool, kind)?.Count ?? 0;

    private string FormatQuantile(TopRow pool, string kind, double quantile) =>
        GetLatencies(pool, kind) is { Count: > 0 } latencies
            ? TopNumbers.FormatTime(latencies.GetQuantile(quantile))
            : "-";

    private string FormatPerSecond(double count) =>
        before is null || elapsedSeconds <= 0 ? "-" : TopNumbers.FormatCount(count / elapsedSeconds);

    private string FormatRate(TopRow row, TopRow? oldRow, string column, Func<double, string> format) =>
        oldRow is null || elapsedSeconds <= 0
            ? "-"
            : format(Math.Max(0, row.Number(column) - oldRow.Number(column)) / elapsedSeconds);

    private string FormatTotalRate(string column, Func<double, string>? format = null)
    {
        if (before is null || elapsedSeconds <= 0)
            return "-";
        var delta = Sum(now) - Sum(before);
        return (format ?? TopNumbers.FormatCount)(Math.Max(0, delta) / elapsedSeconds);

        double Sum(TopSample sample) =>
            sample["STATS_TOTALS"].Where(row => row.Text("database") != ConsoleDatabase).Sum(row => row.Number(column));
    }

    private static string Sanitize(string text) => ResultFormatter.Sanitize(text);
}
