using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Session;

namespace Dcp.Server.Web.Live;

/// <summary><c>GET /api/state-causes</c>: the first rows of SHOW STATE_CAUSES. Any thread.</summary>
internal sealed class StateCausesWriter(SessionHost host, TimeProvider clock)
{
    /// <summary>Limit of statements in one answer.</summary>
    private const int Most = 200;

    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        json.WriteNumber("now", clock.GetUtcNow().ToUnixTimeMilliseconds());
        json.WriteObjects("causes", StateCauseLine.ReadAll(host.Catalog).Take(Most), Write);
    }

    private static void Write(Utf8JsonWriter json, StateCauseLine line)
    {
        json.WriteString("database", line.Database);
        json.WriteString("user", line.User);
        json.WriteNumber("questions", line.Questions);
        json.WriteNumber("cleanings", line.Cleanings);
        json.WriteString("statement", line.Statement);
        json.WriteString("reason", line.Reason);
    }
}
