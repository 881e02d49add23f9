using System.CommandLine;
using System.Text.Json;
using System.Text.Json.Serialization;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cli.Commands.Cluster;

/// <summary>
/// <c>dcp cluster status</c>: shows the state of the cluster. Monitoring can use the exit code and <c>--json</c>.
/// </summary>
internal static class ClusterStatusCommand
{
    private static readonly Option<bool> s_json = new("--json") { Description = "Print the status as JSON." };

    internal static Command Create()
    {
        Command command = new(
            "status",
            "Show problems and their fixes, members, quorum, fencing and VIPs. Exits with 0 only if healthy."
        )
        {
            s_json,
        };
        return command.WithAction((parsed, _) => RunAsync(parsed.GetValue(s_json)));
    }

    private static async Task<int> RunAsync(bool isJson)
    {
        var view = await ClusterControl.GetViewAsync();
        var findings = await ClusterControl.DiagnoseAsync(view);
        await Console.Out.WriteAsync(
            isJson
                ? JsonSerializer.Serialize(ClusterReport.From(view, findings), ClusterReportJson.Default.ClusterReport)
                    + "\n"
                : ClusterControl.Describe(view, findings)
        );
        return findings.Count == 0 ? ExitCode.Success : ExitCode.Violation;
    }
}

/// <summary>The state for programs.</summary>
internal sealed record ClusterReport(
    bool Well,
    IReadOnlyList<ClusterFinding> Findings,
    bool Quorum,
    string? Coordinator,
    bool Fencing,
    bool Maintenance,
    IReadOnlyList<ClusterReportHost> Hosts,
    IReadOnlyDictionary<string, string?> Addresses
)
{
    internal static ClusterReport From(ClusterView view, IReadOnlyList<ClusterFinding> findings) =>
        new(
            findings.Count == 0,
            findings,
            view.Quorum,
            view.Coordinator,
            view.Fencing,
            view.Maintenance,
            [
                .. view.Nodes.Select(node => new ClusterReportHost(
                    node.Name,
                    node.Unclean ? "unclean"
                        : node.IsStarting ? "starting"
                        : node.Online ? "online"
                        : "offline",
                    node.ReachesDatabase
                )),
            ],
            view.Resources.Where(found => found.IsVip)
                .ToDictionary(found => found.Name, found => view.FindHost(found.Name))
        );
}

/// <param name="Database">Its dcp reaches a database; null if unknown.</param>
internal sealed record ClusterReportHost(string Name, string State, bool? Database);

[JsonSerializable(typeof(ClusterReport))]
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class ClusterReportJson : JsonSerializerContext;
