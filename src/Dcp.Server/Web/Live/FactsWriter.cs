using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Metrics;

namespace Dcp.Server.Web.Live;

/// <summary>
/// <c>GET /api/facts</c>: data that rarely changes. The command to connect, the time of the last reload, and the
/// problems on this host as in SHOW PROBLEMS. Any thread.
/// </summary>
internal sealed class FactsWriter(IPoolerControl control)
{
    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        var catalog = control.Host.Catalog;
        json.WriteString(
            "connect",
            HowToConnect.Command(catalog.Config, [.. control.Listeners.Select(listener => listener.EndPoint)])
        );
        json.WriteNumber("readAt", (catalog.ReadAt ?? control.StartedAt).ToUnixTimeMilliseconds());
        json.WriteObjects(
            "problems",
            control.Host.Log.Problems.All.Where(problem => problem.Until is null),
            (json, problem) =>
            {
                json.WriteString("kind", problem.Kind.ToLabel());
                json.WriteString("subject", problem.Subject);
                json.WriteString("text", problem.Text);
            }
        );
    }
}
