using Dcp.Cli.Admin;

namespace Dcp.Cli.Top;

/// <summary>Converts two samples to the lines of a screen: the present state, and the events between them.</summary>
/// <param name="before">Null if there is only one sample, so that no rate is known.</param>
/// <param name="seconds">The time between the two.</param>
internal sealed class TopScreen(TopSample? before, TopSample now, double seconds)
{
    private const string Console = "pgbouncer";
    private const int MaxHolders = 8;
    private const int MaxStatements = 8;

    private readonly IReadOnlyDictionary<(string, string, string), TopLatencies> _latencies = TopLatencies.Between(
        before,
        now
    );

    private readonly TopStateCosts _stateCosts = new(before, now, seconds);

    /// <summary>The lines about the whole process, which are always visible.</summary>
    /// <param name="clock">The time of these stats.</param>
    /// <param name="isStale">The stats are old, because there is no newer answer.</param>
    /// <param name="width">The width of the screen.</param>
    internal IEnumerable<TopCell[]> Header(string clock, bool isStale = false, int width = int.MaxValue)
    {
        var pools = Pools().ToList();
        var state =
            isStale ? new TopCell("no response since", TopStyle.Bad)
            : now.Find("STATE", ("key", "paused"))?.Text("value") == "yes" ? new TopCell("paused", TopStyle.Warning)
            : now.Find("STATE", ("key", "suspended"))?.Text("value") == "yes"
                ? new TopCell("suspended", TopStyle.Warning)
            : new TopCell("active", TopStyle.Good);
        var waiting = pools.Sum(pool => pool.Number("cl_waiting"));
        yield return
        [
            new($"{now.Version}  ", TopStyle.Heading),
            state,
            isStale ? $" {clock}" : $"  {now.Find("STATE", ("key", "transport"))?.Text("value")}  {clock}",
        ];
        var resetting = pools.Sum(pool => pool.Number("sv_tested"));
        TopCell[] connections =
        [
            $"clients {TopNumbers.Count(pools.Sum(pool => pool.Number("cl_active")))} active ",
            new($"{TopNumbers.Count(waiting)} waiting", waiting > 0 ? TopStyle.Warning : TopStyle.Plain),
            $"   servers {TopNumbers.Count(pools.Sum(pool => pool.Number("sv_active")))} active "
                + $"{TopNumbers.Count(pools.Sum(pool => pool.Number("sv_idle") + pool.Number("sv_used")))} idle"
                + (resetting > 0 ? $" {TopNumbers.Count(resetting)} resetting" : ""),
        ];
        var rates =
            $"{Rate("xact_count")} tx/s  {Rate("query_count")} queries/s   in "
            + $"{Rate("bytes_received", TopNumbers.Bytes)}B/s  out {Rate("bytes_sent", TopNumbers.Bytes)}B/s";
        if (connections.Sum(cell => cell.Text.Length) + 3 + rates.Length <= width)
        {
            yield return [.. connections, $"   {rates}"];
        }
        else
        {
            yield return connections;
            yield return [rates];
        }

        TopProblems problems = new(now["PROBLEMS"]);
        foreach (var line in new TopReachability(now["TARGETS"], problems.Active).Lines().Concat(problems.Lines(width)))
            yield return line;
    }

    /// <summary>The tables, which may be longer than the screen.</summary>
    /// <param name="filter">Only show rows with this text; empty for all.</param>
    internal IEnumerable<TopCell[]> Body(int width, TopOrder order = TopOrder.Waiting, string filter = "") =>
        new[]
        {
            PoolTable(order),
            HolderTable(),
            LatencyTable(),
            _stateCosts.PoolTable(),
            _stateCosts.CauseTable(),
            StatementTable(),
            FrontendTable(),
            TargetTable(),
            NodeTable(),
        }
            .Select(table => table.Lines(width, filter).ToList())
            .Where(lines => lines.Count > 0)
            .SelectMany(lines => lines.Prepend([]));

    private IEnumerable<TopRow> Pools() => now["POOLS"].Where(pool => pool.Text("database") != Console);

    private TopTable PoolTable(TopOrder order)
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
            var pool in Pools()
                .OrderByDescending(pool => order == TopOrder.Waiting ? pool.Number("cl_waiting") : 0)
                .ThenBy(pool => order == TopOrder.Name ? pool.Text("database") : "", StringComparer.Ordinal)
                .ThenByDescending(pool => order == TopOrder.Clients ? pool.Number("cl_active") : 0)
                .ThenByDescending(pool => GetCount(pool, "total"))
                .ThenByDescending(pool => pool.Number("cl_active"))
        )
        {
            var waiting = pool.Number("cl_waiting");
            var maxWait = (pool.Number("maxwait") * 1e6) + pool.Number("maxwait_us");
            table.Add(
                Sanitize(pool.Text("database")),
                Sanitize(pool.Text("user")),
                TopNumbers.Count(pool.Number("cl_active")),
                new(TopNumbers.Count(waiting), waiting > 0 ? TopStyle.Warning : TopStyle.Plain),
                new(TopNumbers.Time(maxWait), maxWait > 1e6 ? TopStyle.Bad : TopStyle.Plain),
                TopNumbers.Count(pool.Number("sv_active")),
                TopNumbers.Count(pool.Number("sv_idle") + pool.Number("sv_used")),
                pool.Has("pool_size") ? TopNumbers.Count(pool.Number("pool_size")) : "",
                PerSecond(GetCount(pool, "total")),
                PerSecond(GetCount(pool, "server")),
                TopNumbers.Count(pool.Number("sv_tested")),
                TopNumbers.Count(pool.Number("sv_login")),
                pool.Text("pool_mode")
            );
        }

        return table;
    }

    /// <summary>The clients that have done the same with their server for a second or more.</summary>
    private TopTable HolderTable()
    {
        TopTable table = new(
            "SERVER HELD BY",
            new(">CLIENT", 2),
            new("POOL", 3),
            new(">PID", 1),
            "STATE",
            ">FOR",
            "STATEMENT"
        );
        var waiting = Pools()
            .Where(pool => pool.Number("cl_waiting") > 0)
            .Select(pool => (pool.Text("database"), pool.Text("user")))
            .ToHashSet();

        // In session pooling all clients keep their server, which only matters if others wait.
        var holders = now["HOLDERS"]
            .Where(row => row.Number("state_ms") >= 1000)
            .Where(row =>
                row.Text("state") != "keeps its server" || waiting.Contains((row.Text("database"), row.Text("user")))
            );
        foreach (var row in holders.OrderBy(row => row.Has("blocked_by")).Take(MaxHolders))
        {
            var state =
                row.Has("blocked_by") ? $"blocked by {row.Text("blocked_by")}"
                : row.Text("state") == "keeps its server" ? row.Text("pinned")
                : row.Text("state");
            table.Add(
                Sanitize(row.Text("application_name") is { Length: > 0 } name ? name : row.Text("addr")),
                row.Text("id"),
                Sanitize($"{row.Text("database")}/{row.Text("user")}"),
                row.Text("server_pid"),
                new(Sanitize(state), state == "running" ? TopStyle.Plain : TopStyle.Warning),
                TopNumbers.Time(row.Number("state_ms") * 1e3),
                Sanitize(row.Text("statement"))
            );
        }

        return table;
    }

    private TopTable LatencyTable()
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
            var pool in Pools()
                .Where(pool => GetCount(pool, "total") + GetCount(pool, "server") + GetCount(pool, "login") > 0)
        )
        {
            var wait = GetLatencies(pool, "wait")?.Quantile(0.99) ?? 0;
            table.Add(
                Sanitize(pool.Text("database")),
                Sanitize(pool.Text("user")),
                Quantile(pool, "wait", 0.5),
                new(Quantile(pool, "wait", 0.99), wait > 1e6 ? TopStyle.Bad : TopStyle.Plain),
                Quantile(pool, "server", 0.5),
                Quantile(pool, "server", 0.99),
                Quantile(pool, "total", 0.5),
                Quantile(pool, "total", 0.99),
                Quantile(pool, "login", 0.99),
                Quantile(pool, "server_login", 0.99)
            );
        }

        return table;
    }

    /// <summary>The statements that took most time in the database in the last hour.</summary>
    private TopTable StatementTable()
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
        var total = now["STATEMENTS"].Sum(row => row.Number("database_ms"));
        foreach (var row in now["STATEMENTS"].Where(row => row.Has("database")).Take(MaxStatements))
        {
            var totalMs = row.Number("total_ms");
            table.Add(
                Sanitize($"{row.Text("database")}/{row.Text("user")}"),
                Percent(row.Number("database_ms"), total),
                TopNumbers.Count(row.Number("calls")),
                TopNumbers.Time(row.Number("mean_ms") * 1e3),
                TopNumbers.Time(row.Number("max_ms") * 1e3),
                Percent(row.Number("wait_ms"), totalMs),
                Percent(row.Number("send_ms"), totalMs),
                TopNumbers.Count(row.Number("errors")),
                Sanitize(row.Text("statement"))
            );
        }

        return table;

        static string Percent(double part, double whole) => whole > 0 ? $"{part * 100 / whole:0}%" : "-";
    }

    private TopTable FrontendTable()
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
            var old = before?.Find("FRONTENDS", ("name", row.Text("name")));
            var up = row.Number("targets_up");
            table.Add(
                Sanitize(row.Text("name")),
                TopNumbers.Count(row.Number("sessions")),
                new(
                    TopNumbers.Count(row.Number("waiting")),
                    row.Number("waiting") > 0 ? TopStyle.Warning : TopStyle.Plain
                ),
                TopNumbers.Count(row.Number("maxconn")),
                FormatRate(row, old, "total_sessions", TopNumbers.Count),
                FormatRate(row, old, "bytes_in", TopNumbers.Bytes),
                FormatRate(row, old, "bytes_out", TopNumbers.Bytes),
                TopNumbers.Count(row.Number("errors")),
                TopNumbers.Count(row.Number("retries")),
                new(
                    $"{up:0}/{row.Number("targets"):0}",
                    up == 0 ? TopStyle.Bad
                        : up < row.Number("targets") ? TopStyle.Warning
                        : TopStyle.Good
                )
            );
        }

        return table;
    }

    private TopTable TargetTable()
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
            var old = before?.Find(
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
                TopNumbers.Count(row.Number("connections")),
                row.Text("weight") + (row.Number("backup") > 0 ? "b" : ""),
                FormatRate(row, old, "total_connections", TopNumbers.Count),
                TopNumbers.Count(row.Number("connect_errors")),
                row.Text("history"),
                new(Sanitize(row.Text("last_check")), TopStyle.Faint)
            );
        }

        return table;
    }

    private TopTable NodeTable()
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

    private double GetCount(TopRow pool, string kind) => GetLatencies(pool, kind)?.Count ?? 0;

    private string Quantile(TopRow pool, string kind, double quantile) =>
        GetLatencies(pool, kind) is { Count: > 0 } latencies ? TopNumbers.Time(latencies.Quantile(quantile)) : "-";

    private string PerSecond(double count) => before is null || seconds <= 0 ? "-" : TopNumbers.Count(count / seconds);

    private string FormatRate(TopRow row, TopRow? old, string column, Func<double, string> format) =>
        old is null || seconds <= 0 ? "-" : format(Math.Max(0, row.Number(column) - old.Number(column)) / seconds);

    private string Rate(string column, Func<double, string>? format = null)
    {
        if (before is null || seconds <= 0)
            return "-";
        var delta = Sum(now) - Sum(before);
        return (format ?? TopNumbers.Count)(Math.Max(0, delta) / seconds);

        double Sum(TopSample reading) =>
            reading["STATS_TOTALS"].Where(row => row.Text("database") != Console).Sum(row => row.Number(column));
    }

    private static string Sanitize(string text) => ResultFormatter.Sanitize(text);
}
