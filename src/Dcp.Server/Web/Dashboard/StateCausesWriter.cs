using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Session;

namespace Dcp.Server.Web.Dashboard;

/// <summary><c>GET /api/state-causes</c>: the first rows of SHOW STATE_CAUSES. Any thread.</summary>
internal sealed class StateCausesWriter(SessionHost host, TimeProvider clock)
{
    /// <summary>Maximum number of statements in a response.</summary>
    private const int MaxRows = 200;

    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        json.WriteNumber("now", clock.GetUtcNow().ToUnixTimeMilliseconds());
        json.WriteObjects("causes", StateCauseRow.ReadAll(host.Registry).Take(MaxRows), Write);
    }

    private static void Write(Utf8JsonWriter json, StateCauseRow row)
    {
        json.WriteString("database", row.Database);
        json.WriteString("user", row.User);
        json.WriteNumber("questions", row.Probes);
        json.WriteNumber("cleanings", row.Resets);
        json.WriteString("statement", row.Statement);
        json.WriteString("reason", row.Reason);
    }
}
