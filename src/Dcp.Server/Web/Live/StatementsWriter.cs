using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Session;
using Microsoft.AspNetCore.Http;

namespace Dcp.Server.Web.Live;

/// <summary>The statements that took most time in the last hour, as SHOW STATEMENTS has them. Any thread.</summary>
internal sealed class StatementsWriter(SessionHost host)
{
    /// <summary>Limit of statements in one answer, which also has the time of all.</summary>
    private const int Most = 100;

    /// <summary><c>GET /api/statements</c>.</summary>
    internal async Task AnswerAsync(HttpContext context)
    {
        var lines = await StatementList.ReadAsync(host);
        await Reply.ObjectAsync(context, json => Write(json, lines));
    }

    private void Write(Utf8JsonWriter json, IReadOnlyList<StatementLine> lines)
    {
        json.WriteBoolean("on", host.Settings.TrackStatements);
        json.WriteNumber("totalMs", Milliseconds(lines.Aggregate(TimeSpan.Zero, (sum, line) => sum + line.Total)));
        json.WriteNumber(
            "databaseMs",
            Milliseconds(lines.Aggregate(TimeSpan.Zero, (sum, line) => sum + line.InDatabase))
        );
        json.WriteObjects("statements", lines.Where(line => line.Database is not null).Take(Most), Write);
    }

    private static void Write(Utf8JsonWriter json, StatementLine line)
    {
        json.WriteString("database", line.Database);
        json.WriteString("user", line.User);
        json.WriteNumber("calls", line.Figures.Calls);
        json.WriteNumber("totalMs", Milliseconds(line.Total));
        json.WriteNumber("meanMs", Milliseconds(line.Mean));
        json.WriteNumber("maxMs", Milliseconds(line.Longest));
        json.WriteNumber("waitMs", Milliseconds(line.Waited));
        json.WriteNumber("databaseMs", Milliseconds(line.InDatabase));
        json.WriteNumber("sendMs", Milliseconds(line.Sending));
        json.WriteNumber("rows", line.Figures.Rows);
        json.WriteNumber("errors", line.Figures.Errors);
        json.WriteString("statement", line.Text);
    }

    private static double Milliseconds(TimeSpan time) => Math.Round(time.TotalMilliseconds, 3);
}
