using System.Buffers;
using System.Globalization;
using System.Text;
using Dcp.Server.Admin;
using Dcp.Server.Frontends;
using Dcp.Server.Targets;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Exporters;

/// <summary>
/// HAProxy's statistics as CSV, for tools that read those. Each frontend has a FRONTEND and a BACKEND line with its
/// servers in between, and each database has a BACKEND with its targets. The columns are those of HAProxy 2.6 (section
/// 9.1 of its management guide), and the same cells are empty.
/// </summary>
internal static class HaproxyCsv
{
    /// <summary>
    /// The columns in HAProxy's order, because tools use their position. The final column, "-", ends the part whose
    /// order HAProxy guarantees.
    /// </summary>
    internal static readonly IReadOnlyList<string> Columns = (
        "pxname,svname,qcur,qmax,scur,smax,slim,stot,bin,bout,dreq,dresp,ereq,econ,eresp,wretr,wredis,status,weight,act,bck,chkfail,chkdown,lastchg,downtime,"
        + "qlimit,pid,iid,sid,throttle,lbtot,tracked,type,rate,rate_lim,rate_max,check_status,check_code,check_duration,hrsp_1xx,hrsp_2xx,hrsp_3xx,hrsp_4xx,"
        + "hrsp_5xx,hrsp_other,hanafail,req_rate,req_rate_max,req_tot,cli_abrt,srv_abrt,comp_in,comp_out,comp_byp,comp_rsp,lastsess,last_chk,last_agt,qtime,"
        + "ctime,rtime,ttime,agent_status,agent_code,agent_duration,check_desc,agent_desc,check_rise,check_fall,check_health,agent_rise,agent_fall,"
        + "agent_health,addr,cookie,mode,algo,conn_rate,conn_rate_max,conn_tot,intercepted,dcon,dses,wrew,connect,reuse,cache_lookups,cache_hits,srv_icur,"
        + "src_ilim,qtime_max,ctime_max,rtime_max,ttime_max,eint,idle_conn_cur,safe_conn_cur,used_conn_cur,need_conn_est,uweight,agg_server_status,"
        + "agg_server_check_status,agg_check_status,-"
    ).Split(',');

    /// <summary>Some spreadsheets also split at semicolons and tabs.</summary>
    private static readonly SearchValues<char> s_quotedChars = SearchValues.Create(",;\t\"\n\r");

    internal static Task HandleAsync(HttpContext context, IPoolerControl control) =>
        HttpReply.WriteBytesAsync(
            context,
            "text/plain; charset=utf-8",
            Encoding.UTF8.GetBytes(Write(control, control.Host.Reactors[0].Clock))
        );

    internal static string Write(IPoolerControl control, TimeProvider clock)
    {
        StringBuilder text = new();
        HaproxyRows rows = new(clock);
        text.Append("# ").AppendJoin(',', Columns).Append(",\n");
        // HAProxy's ids of proxies begin with 2 if its own page is the first.
        var proxyId = 2;
        foreach (var frontend in control.Frontends.All)
        {
            var snapshot = frontend.Snapshot();
            WriteLine(text, HaproxyRows.CreateFrontendRow(snapshot), proxyId, 0);
            WriteBackend(frontend.Targets, snapshot, proxyId++);
        }

        foreach (var (kind, set) in TargetSets.GetAll(control))
        {
            if (kind == "database")
                WriteBackend(set, null, proxyId++);
        }

        return text.ToString();

        void WriteBackend(TargetSet set, FrontendSnapshot? frontend, int backendId)
        {
            var serverId = 0;
            foreach (var target in set.States)
                WriteLine(
                    text,
                    rows.CreateServerRow(set, target, isFrontendTarget: frontend is not null),
                    backendId,
                    ++serverId
                );
            WriteLine(text, rows.CreateBackendRow(set, frontend), backendId, 0);
        }
    }

    /// <param name="proxyId">HAProxy's iid.</param>
    /// <param name="serverId">HAProxy's sid; 0 for lines that are not servers.</param>
    private static void WriteLine(StringBuilder text, Dictionary<string, string> row, int proxyId, int serverId)
    {
        (row["pid"], row["iid"], row["sid"]) = (
            "1",
            proxyId.ToString(CultureInfo.InvariantCulture),
            serverId.ToString(CultureInfo.InvariantCulture)
        );
        text.AppendJoin(',', Columns.Select(column => Quote(EscapeFormula(row.GetValueOrDefault(column, "")))))
            .Append(",\n");
    }

    /// <summary>Clients choose the names of a wildcard's databases, and a spreadsheet must not run them.</summary>
    private static string EscapeFormula(string value) =>
        value.AsSpan().TrimStart() is ['=' or '+' or '-' or '@', ..] && !long.TryParse(value, out _)
            ? $"'{value}"
            : value;

    private static string Quote(string value) =>
        value.AsSpan().IndexOfAny(s_quotedChars) < 0
            ? value
            : $"\"{value.Replace("\"", "\"\"", StringComparison.Ordinal).Replace('\n', ' ').Replace('\r', ' ')}\"";
}
