using System.Globalization;
using Dcp.Server.Frontends;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Exporters;

/// <summary>The values for HAProxy's columns in TCP mode, by name. Other columns are empty.</summary>
internal sealed class HaproxyRows(TimeProvider clock)
{
    /// <summary>Events that HAProxy counts in every row, but that cannot happen here.</summary>
    private static readonly string[] s_zeroColumns = ["dresp", "wrew", "eint"];

    private static readonly string[] s_zeroProxyColumns = ["dreq", "comp_in", "comp_out", "comp_byp", "comp_rsp"];

    private static readonly string[] s_zeroFrontendColumns =
    [
        "ereq",
        "rate_lim",
        "req_rate",
        "req_rate_max",
        "req_tot",
        "dcon",
        "dses",
    ];

    /// <summary>HAProxy's own idle connections. A frontend keeps none.</summary>
    private static readonly string[] s_zeroServerColumns =
    [
        "srv_icur",
        "idle_conn_cur",
        "safe_conn_cur",
        "used_conn_cur",
        "need_conn_est",
    ];

    private static readonly string[] s_zeroBackendColumns =
    [
        "agg_server_status",
        "agg_server_check_status",
        "agg_check_status",
    ];

    internal static Dictionary<string, string> CreateFrontendRow(FrontendSnapshot frontend)
    {
        var counters = frontend.Counters;
        var row = CreateRow(frontend.Config.Name, "FRONTEND", "0", s_zeroProxyColumns, s_zeroFrontendColumns);
        row["scur"] = Number(frontend.ClientCount);
        row["smax"] = Number(frontend.PeakSessions);
        row["slim"] = Number(frontend.MaxSessions);
        row["stot"] = Number(Volatile.Read(ref counters.SessionsStarted));
        row["bin"] = Number(frontend.BytesReceived);
        row["bout"] = Number(frontend.BytesSent);
        row["status"] = "OPEN";
        row["rate"] = Number(counters.SessionRate.PerSecond);
        row["rate_max"] = Number(counters.SessionRate.Peak);
        row["conn_rate"] = Number(counters.ConnectionRate.PerSecond);
        row["conn_rate_max"] = Number(counters.ConnectionRate.Peak);
        row["conn_tot"] = Number(frontend.TotalConnections);
        return row;
    }

    /// <param name="frontend">Null for the targets of a database.</param>
    internal Dictionary<string, string> CreateBackendRow(TargetSet set, FrontendSnapshot? frontend)
    {
        var targets = set.States;
        var available = targets.Where(target => target.IsAvailable).ToList();
        var active = GetActiveTargets(available, frontend?.Config.UsesAllBackups ?? false);
        var chosenCount = targets.Sum(target => target.ChosenCount);
        var row = CreateRow(set.Name, "BACKEND", "1", s_zeroProxyColumns, s_zeroBackendColumns);
        row["qcur"] = Number(frontend?.WaitingCount ?? 0);
        row["qmax"] = Number(frontend?.PeakWaitingCount ?? 0);
        row["scur"] = Number(targets.Sum(target => target.ConnectionCount));
        row["smax"] = Number(set.PeakConnections);
        row["stot"] = Number(chosenCount);
        row["rate"] = Number(set.ConnectionRate.PerSecond);
        row["rate_max"] = Number(set.ConnectionRate.Peak);
        row["lbtot"] = Number(chosenCount);
        row["connect"] = Number(chosenCount);
        row["bin"] = Number(targets.Sum(target => target.Traffic.Received));
        row["bout"] = Number(targets.Sum(target => target.Traffic.Sent));
        row["econ"] = Number(targets.Sum(target => target.ConnectErrors));
        row["status"] = available.Count > 0 ? "UP" : "DOWN";
        row["weight"] = Number(
            (long)Math.Ceiling(active.Sum(target => target.GetEffectiveWeight(clock, clock.GetTimestamp())))
        );
        row["uweight"] = Number((long)Math.Ceiling(active.Sum(target => target.ConfiguredWeight)));
        row["act"] = Number(available.Count(target => !target.Entry.IsBackup));
        row["bck"] = Number(available.Count(target => target.Entry.IsBackup));
        row["chkdown"] = Number(set.Uptime.DownCount);
        row["lastchg"] = Seconds(set.Uptime.TimeSinceChange);
        row["downtime"] = Seconds(set.Uptime.Downtime);
        row["lastsess"] = targets.Min(target => target.TimeSinceChosen) is { } since ? Seconds(since) : "-1";
        row["algo"] = Config.Schema.ValueKinds.Balance.Format(set.Balance);
        if (frontend?.Counters is not { } counters)
            return row;
        row["scur"] = Number(Volatile.Read(ref counters.OpenSessions));
        row["smax"] = Number(Volatile.Read(ref counters.PeakSessions));
        row["stot"] = Number(Volatile.Read(ref counters.SessionsStarted));
        row["rate"] = Number(counters.SessionRate.PerSecond);
        row["rate_max"] = Number(counters.SessionRate.Peak);
        AddSessionCounters(row, counters.Outcomes);
        return row;
    }

    internal Dictionary<string, string> CreateServerRow(TargetSet set, TargetState target, bool isFrontendTarget)
    {
        var (received, sent) = target.Traffic;
        var row = CreateRow(set.Name, target.Name, "2", s_zeroServerColumns);
        row["qcur"] = row["qmax"] = "0";
        row["scur"] = Number(target.ConnectionCount);
        row["smax"] = Number(target.PeakConnections);
        row["slim"] = target.MaxConn > 0 ? Number(target.MaxConn) : "";
        row["stot"] = row["lbtot"] = row["connect"] = Number(target.ChosenCount);
        row["bin"] = Number(received);
        row["bout"] = Number(sent);
        row["econ"] = Number(target.ConnectErrors);
        row["status"] = FormatStatus(target);
        row["weight"] = Number((long)Math.Ceiling(target.GetEffectiveWeight(clock, clock.GetTimestamp())));
        row["uweight"] = Number((long)Math.Ceiling(target.ConfiguredWeight));
        row["act"] = target.Entry.IsBackup ? "0" : "1";
        row["bck"] = target.Entry.IsBackup ? "1" : "0";
        row["lastchg"] = Seconds(target.Uptime.TimeSinceChange);
        row["throttle"] = FormatThrottle(target);
        row["rate"] = Number(target.ConnectionRate.PerSecond);
        row["rate_max"] = Number(target.ConnectionRate.Peak);
        row["lastsess"] = target.TimeSinceChosen is { } since ? Seconds(since) : "-1";
        row["addr"] = target.EndPoint?.ToString() ?? "";
        if (isFrontendTarget)
            AddSessionCounters(row, target.ProxyOutcomes);
        HaproxyCheckColumns.Add(row, target);
        return row;
    }

    /// <summary>
    /// The servers that get connections now. Backups are only included if there is no other, and all of them only if
    /// that is configured.
    /// </summary>
    private static IEnumerable<TargetState> GetActiveTargets(List<TargetState> available, bool usesAllBackups)
    {
        var backups = available.Where(target => target.Entry.IsBackup);
        return backups.Count() < available.Count ? available.Where(target => !target.Entry.IsBackup)
            : usesAllBackups ? backups
            : backups.Take(1);
    }

    /// <summary>
    /// Adds the results of sessions. Times are for those that had a server. HAProxy has no response time in TCP mode
    /// either.
    /// </summary>
    private static void AddSessionCounters(Dictionary<string, string> row, ProxyCounters proxyCounters)
    {
        row["econ"] = Number(Volatile.Read(ref proxyCounters.Rejected));
        row["eresp"] = Number(Volatile.Read(ref proxyCounters.ResponseErrors));
        row["wretr"] = row["reuse"] = row["rtime"] = row["rtime_max"] = "0";
        row["wredis"] = Number(Volatile.Read(ref proxyCounters.Redispatches));
        row["cli_abrt"] = Number(Volatile.Read(ref proxyCounters.ClientAborts));
        row["srv_abrt"] = Number(Volatile.Read(ref proxyCounters.ServerAborts));
        foreach (
            var (name, time) in (ReadOnlySpan<(string, SlidingAverage)>)
                [
                    ("qtime", proxyCounters.QueueTime),
                    ("ctime", proxyCounters.ConnectTime),
                    ("ttime", proxyCounters.TotalTime),
                ]
        )
        {
            row[name] = Number(time.AverageMilliseconds);
            row[$"{name}_max"] = Number(time.MaxMilliseconds);
        }
    }

    /// <summary>The percentage of its weight that a server has during its slow start; empty at full weight.</summary>
    private string FormatThrottle(TargetState target)
    {
        var (weight, fullWeight) = (target.GetEffectiveWeight(clock, clock.GetTimestamp()), target.ConfiguredWeight);
        return weight < fullWeight ? Number((long)(100 * weight / fullWeight)) : "";
    }

    /// <summary>The state in HAProxy's words, without dcp's additions.</summary>
    private static string FormatStatus(TargetState target) =>
        target switch
        {
            { EffectiveAdminState: AdminState.Maint } => "MAINT",
            { AgentReport.IsUp: false } => "DOWN (agent)",
            { UnreachableReason: not null, IsHealthy: true } => "DOWN",
            { Health: null } => target.EffectiveAdminState == AdminState.Drain ? "DRAIN" : "no check",
            { IsUp: true, EffectiveAdminState: AdminState.Drain } => "DRAIN",
            _ => Admin
                .Shows.TargetsShow.FormatStatus(target)
                .Replace("DRAIN (", "", StringComparison.Ordinal)
                .TrimEnd(')'),
        };

    private static Dictionary<string, string> CreateRow(
        string proxy,
        string name,
        string type,
        params ReadOnlySpan<string[]> zeroColumns
    )
    {
        Dictionary<string, string> row = new()
        {
            ["pxname"] = proxy,
            ["svname"] = name,
            ["type"] = type,
            ["mode"] = "tcp",
        };
        foreach (var column in s_zeroColumns)
            row[column] = "0";
        foreach (var columns in zeroColumns)
        {
            foreach (var column in columns)
                row[column] = "0";
        }

        return row;
    }

    private static string Seconds(TimeSpan time) => Number((long)time.TotalSeconds);

    private static string Number(long value) => value.ToString(CultureInfo.InvariantCulture);
}
