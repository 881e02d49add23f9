using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Session;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Dashboard;

/// <summary>The statements that took most time in the last hour, as SHOW STATEMENTS has them. Any thread.</summary>
internal sealed class StatementsWriter(SessionHost host)
{
    /// <summary>Maximum number of statements listed in a response. The total times include the others.</summary>
    private const int MaxRows = 100;

    /// <summary><c>GET /api/statements</c>.</summary>
    internal async Task HandleAsync(HttpContext context)
    {
        var rows = await StatementList.ReadAsync(host);
        await HttpReply.WriteObjectAsync(context, json => Write(json, rows));
    }

    private void Write(Utf8JsonWriter json, IReadOnlyList<StatementRow> rows)
    {
        json.WriteBoolean("on", host.Settings.TrackStatements);
        json.WriteNumber("totalMs", Milliseconds(rows.Aggregate(TimeSpan.Zero, (sum, row) => sum + row.TotalTime)));
        json.WriteNumber(
            "databaseMs",
            Milliseconds(rows.Aggregate(TimeSpan.Zero, (sum, row) => sum + row.DatabaseTime))
        );
        json.WriteObjects("statements", rows.Where(row => row.Database is not null).Take(MaxRows), Write);
    }

    private static void Write(Utf8JsonWriter json, StatementRow row)
    {
        json.WriteString("database", row.Database);
        json.WriteString("user", row.User);
        json.WriteNumber("calls", row.Stats.Calls);
        json.WriteNumber("totalMs", Milliseconds(row.TotalTime));
        json.WriteNumber("meanMs", Milliseconds(row.MeanTime));
        json.WriteNumber("maxMs", Milliseconds(row.MaxTime));
        json.WriteNumber("waitMs", Milliseconds(row.WaitTime));
        json.WriteNumber("databaseMs", Milliseconds(row.DatabaseTime));
        json.WriteNumber("sendMs", Milliseconds(row.SendTime));
        json.WriteNumber("rows", row.Stats.Rows);
        json.WriteNumber("errors", row.Stats.Errors);
        json.WriteString("statement", row.Text);
    }

    private static double Milliseconds(TimeSpan time) => Math.Round(time.TotalMilliseconds, 3);
}
