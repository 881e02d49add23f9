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
    private static readonly Option<bool> s_jsonOption = new("--json") { Description = "Print the status as JSON." };

    internal static Command Create()
    {
        Command command = new(
            "status",
            "Show problems and their fixes, members, quorum, fencing and VIPs. Exits with 0 only if healthy."
        )
        {
            s_jsonOption,
        };
        return command.WithAction((parsed, _) => RunAsync(parsed.GetValue(s_jsonOption)));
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

/// <summary>The output of <c>--json</c>. <c>Well</c> is true if there are no findings.</summary>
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
            view.HasQuorum,
            view.Coordinator,
            view.IsFencingEnabled,
            view.IsInMaintenance,
            [
                .. view.Nodes.Select(node => new ClusterReportHost(
                    node.Name,
                    node.IsUnclean ? "unclean"
                        : node.IsStarting ? "starting"
                        : node.IsOnline ? "online"
                        : "offline",
                    node.ReachesDatabase,
                    view.RunsPooler(node.Name) ? node.Problems : []
                )),
            ],
            view.Resources.Where(resource => resource.IsVip)
                .ToDictionary(resource => resource.Name, resource => view.FindHost(resource.Name))
        );
}

/// <param name="Database">Whether the host's dcp can reach a database; null if unknown.</param>
internal sealed record ClusterReportHost(
    string Name,
    string State,
    bool? Database,
    IReadOnlyList<NodeProblem> Problems
);

[JsonSerializable(typeof(ClusterReport))]
[JsonSourceGenerationOptions(WriteIndented = true, PropertyNamingPolicy = JsonKnownNamingPolicy.CamelCase)]
internal sealed partial class ClusterReportJson : JsonSerializerContext;
