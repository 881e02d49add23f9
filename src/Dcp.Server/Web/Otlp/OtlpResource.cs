using Dcp.Server.Admin;
using Dcp.Server.Config;

namespace Dcp.Server.Web.Otlp;

/// <summary>
/// The description of this process for receivers, by OpenTelemetry's conventions for resources. Values from the
/// configuration take precedence.
/// </summary>
internal static class OtlpResource
{
    internal static IReadOnlyList<KeyValuePair<string, string>> Create(IPoolerControl control, MetricsConfig config)
    {
        Dictionary<string, string> attributes = new(StringComparer.Ordinal)
        {
            ["service.name"] = "dcp",
            ["service.version"] = OtlpMessage.GetVersionNumber(control.Version),

            // The id stays the same after a restart, and differs between processes on a host.
            ["service.instance.id"] = $"{Environment.MachineName}:{control.Host.Settings.ListenPort}",
            ["host.name"] = Environment.MachineName,
        };
        foreach (var (name, value) in config.Attributes)
            attributes[name] = value;
        return [.. attributes];
    }
}
