using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// <c>GET /api/facts</c>: data that rarely changes. The command to connect, the time of the last reload, and the
/// problems on this host as in SHOW PROBLEMS. Any thread.
/// </summary>
internal sealed class InstanceInfoWriter(IPoolerControl control)
{
    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        var registry = control.Host.Registry;
        json.WriteString(
            "connect",
            ConnectHint.FormatCommand(registry.Config, [.. control.Listeners.Select(listener => listener.EndPoint)])
        );
        json.WriteNumber("readAt", (registry.ReloadedAt ?? control.StartedAt).ToUnixTimeMilliseconds());
        json.WriteObjects(
            "problems",
            control.Host.Log.Problems.All.Where(problem => problem.EndedAt is null),
            (json, problem) =>
            {
                json.WriteString("kind", problem.Kind.ToLabel());
                json.WriteString("subject", problem.Subject);
                json.WriteString("text", problem.Text);
            }
        );
    }
}
