using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Diagnostics;
using Dcp.Server.Telemetry;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Dashboard;

/// <summary>The JSON that the page requests separately from its live feed. Any thread.</summary>
internal sealed class ReportEndpoints(IPoolerControl control, SqlVisibility sql, TimeProvider clock)
{
    /// <summary>Maximum number of statements listed in a response. The total times include the others.</summary>
    private const int MaxStatements = 100;

    private const int MaxStateCauses = 200;

    private static readonly Table<Problem> s_problem = ProblemsShow.Table.PickForJson("kind subject text");

    /// <summary><c>GET /api/statements</c>: the first rows of SHOW STATEMENTS.</summary>
    internal async Task GetStatementsAsync(HttpContext context)
    {
        var rows = await StatementRow.ReadAllAsync(control.Host);
        await HttpReply.WriteObjectAsync(context, json =>
        {
            json.WriteBoolean("on", control.Host.Settings.TrackStatements);
            json.WriteNumber("totalMs", Math.Round(rows.Sum(row => row.TotalTime.TotalMilliseconds), 3));
            json.WriteNumber("databaseMs", Math.Round(rows.Sum(row => row.DatabaseTime.TotalMilliseconds), 3));
            var listedRows = rows.Where(row => row.Database is not null).Take(MaxStatements);
            json.WriteObjects("statements", listedRows, sql.Filter(StatementsShow.Table).WriteJson);
            sql.WriteNotice(json);
        });
    }

    /// <summary><c>GET /api/state-causes</c>: the first rows of SHOW STATE_CAUSES.</summary>
    internal Task GetStateCausesAsync(HttpContext context) => HttpReply.WriteObjectAsync(context, json =>
        {
            json.WriteNumber("now", clock.GetUtcNow().ToUnixTimeMilliseconds());
            var rows = StateCauseRow.ReadAll(control.Host.Registry).Take(MaxStateCauses);
            json.WriteObjects("causes", rows, sql.Filter(StateCausesShow.Table).WriteJson);
            sql.WriteNotice(json);
        });

    /// <summary><c>GET /api/advice</c>: the rows of SHOW ADVICE and SHOW ADVICE_STATE.</summary>
    internal async Task GetAdviceAsync(HttpContext context)
    {
        var rows = await Advisor.AdviseAsync(control.Host);
        await HttpReply.WriteObjectAsync(context, json =>
        {
            json.WriteBoolean("on", control.Host.Traffic is not null);
            json.WriteObjects("applications", rows, AdviceShow.Table.WriteJson);
            json.WriteObjects("state", rows.SelectMany(row => row.State), sql.Filter(AdviceStateShow.Table).WriteJson);
            sql.WriteNotice(json);
        });
    }

    /// <summary>
    /// <c>GET /api/facts</c>: data that rarely changes. The command to connect, the time of the last reload, and the
    /// problems on this host as in SHOW PROBLEMS.
    /// </summary>
    internal Task GetFactsAsync(HttpContext context) => HttpReply.WriteObjectAsync(context, json =>
        {
            var registry = control.Host.Registry;
            var endPoints = control.Listeners.Select(listener => listener.EndPoint);
            json.WriteString("connect", ConnectHint.FormatCommand(registry.Config, [.. endPoints]));
            json.WriteNumber("readAt", (registry.ReloadedAt ?? control.StartedAt).ToUnixTimeMilliseconds());
            json.WriteObjects("problems", sql.ReadProblems(), s_problem.WriteJson);
            sql.WriteNotice(json);
        });
}
