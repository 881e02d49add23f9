using System.Globalization;
using System.Net;
using Dcp.Cluster.Config;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Agents;

/// <summary>
/// Reports the state of a host to the cluster with node attributes. Pacemaker prefers healthy hosts for addresses, and
/// the status command compares them.
/// </summary>
/// <param name="readSnapshot">Reads the cluster's state; null for this host's snapshot.</param>
internal sealed class HostReporter(PoolerRecord record, TimeProvider clock, Func<StatusSnapshot?>? readSnapshot = null)
{
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Pacemaker forgets attributes when it restarts, so they are sent again.</summary>
    private static readonly TimeSpan s_resendInterval = TimeSpan.FromSeconds(10);

    // When a database stops or returns, each host notices at its next monitor. The delay makes their reports take
    // effect together, so no address moves. Monitors can be over 2 s apart if the host is busy, or a probe times out.
    private const string ReachabilityDelay = "5s";

    /// <summary>A file may be missing for the moment in which it is replaced.</summary>
    private const string PortDelay = "2s";

    /// <summary>Outlasts a link that renegotiates.</summary>
    private const string LinkDelay = "5s";

    /// <summary>Two of dcp's probe intervals, in which every node notices a rejection that concerns them all.</summary>
    private const string AdmissionDelay = "10s";

    /// <summary>After this time, the reports of a healthy host have taken effect.</summary>
    internal static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(6);

    /// <summary>The digest reported for a configuration with which dcp would not start.</summary>
    internal const string InvalidConfigDigest = "unusable";

    /// <summary>Creates a reporter for this host's dcp, for use outside the resource agent.</summary>
    internal static HostReporter ForThisHost() =>
        new(new PoolerRecord(AgentContext.DefaultStateDirectory, ResourceNames.Pooler), TimeProvider.System);

    /// <summary>
    /// Reports what has changed, and everything from time to time. If that fails, dcp still works: the next call then
    /// reports everything again.
    /// </summary>
    internal async Task ReportAsync(
        PoolerFile file,
        bool force,
        NodeReport? nodeReport = null,
        IReadOnlyList<IPEndPoint>? databaseAddresses = null
    )
    {
        force |= record.LastReport is null || record.GetReportAge(clock) >= s_resendInterval;
        try
        {
            if (file.Config is { } config)
            {
                var isReachable = await new DatabaseProbe(clock)
                    .ReachesAnyAsync(config, databaseAddresses ?? [])
                    .ConfigureAwait(false);
                if (force || record.DatabaseReachability != ToValue(isReachable))
                    await ReportReachabilityAsync(ToValue(isReachable)).ConfigureAwait(false);
            }

            // The report tells readers that the problems are there, so they come first.
            if (nodeReport is { ListsProblems: true })
                await ReportProblemsAsync(nodeReport.Problems, force).ConfigureAwait(false);
            await ReportChangesAsync(file, force, nodeReport).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ClusterException or IOException or UnauthorizedAccessException)
        {
            record.LastReport = "";
        }
    }

    /// <summary>
    /// All nodes share an attribute's delay, and Pacemaker writes pending values at once when it changes. So the delay
    /// is left alone while an older node may set its own: -U only applies it to an attribute that is new.
    /// </summary>
    private Task ReportReachabilityAsync(string value)
    {
        record.DatabaseReachability = value;
        var maySetDelay =
            (readSnapshot ?? StatusSnapshot.ReadRecent)() is { } snapshot
            && ClusterView
                .Parse(snapshot.Status)
                .Nodes.All(node => node is { ReachesDatabase: null } or { Report.UsesLongDelay: true });
        return UpdateAttributeAsync(
            ResourceNames.ReachabilityAttribute,
            maySetDelay ? "-B" : "-U",
            value,
            "-d",
            ReachabilityDelay
        );
    }

    /// <summary>A summary may count the seconds, so a new text alone waits for the next complete report.</summary>
    private async Task ReportProblemsAsync(IReadOnlyList<NodeProblem> problems, bool force)
    {
        var subjects = ProblemAttribute.Format(problems.Select(problem => problem with { Summary = "", Remedy = "" }));
        if (!force && record.LastProblems == subjects)
            return;
        await UpdateAttributeAsync(ProblemAttribute.Name, "-U", ProblemAttribute.Format(problems), "--private")
            .ConfigureAwait(false);
        record.LastProblems = subjects;
    }

    private async Task ReportChangesAsync(PoolerFile file, bool force, NodeReport? nodeReport)
    {
        var links = ListLinks(file);
        if (nodeReport is not null)
            nodeReport = nodeReport with { DownLinks = [.. links.Where(link => !Networks.HasCarrier(link))] };
        var cannotServe =
            record.HasMissingFiles
            || nodeReport is { HasNoUsers: true } or { IsConfigBehind: true } or { LacksClientPort: true };
        var port = (cannotServe ? 0 : record.Port).ToString(CultureInfo.InvariantCulture);
        var digest = file.ComputeDigest() ?? InvalidConfigDigest;
        if (!force && record.LastReport == $"{port} {digest} {nodeReport}")
            return;
        if (nodeReport is not null)
            await ReportServiceAsync(nodeReport, links).ConfigureAwait(false);
        await SetAttributeAsync(ResourceNames.PortAttribute, port, PortDelay).ConfigureAwait(false);
        await SetAttributeAsync(ResourceNames.ConfigDigestAttribute, digest, "0").ConfigureAwait(false);
        if (nodeReport is not null)
            await SetAttributeAsync(ResourceNames.NodeReportAttribute, nodeReport.ToString(), "0")
                .ConfigureAwait(false);
        record.LastReport = $"{port} {digest} {nodeReport}";
    }

    /// <summary>The links of the VIPs. While the file is invalid, the last known ones are still watched.</summary>
    private IReadOnlyList<string> ListLinks(PoolerFile file) =>
        file.Config is { } config && ClusterConfigReader.Read(config).Config is { } cluster
            ? [.. cluster.Vips.Select(vip => vip.Link).Distinct()]
            : record.Links;

    /// <summary>Sets the attributes of <see cref="ServiceRules"/>.</summary>
    private async Task ReportServiceAsync(NodeReport report, IReadOnlyList<string> links)
    {
        foreach (var unusedLink in record.Links.Except(links))
            await UpdateAttributeAsync(ResourceNames.LinkAttribute(unusedLink), "-D").ConfigureAwait(false);
        record.Links = links;
        foreach (var link in links)
            await SetAttributeAsync(
                    ResourceNames.LinkAttribute(link),
                    ToValue(!report.DownLinks.Contains(link)),
                    LinkDelay
                )
                .ConfigureAwait(false);
        var isAdmitted = report is { Rejection: null, PrimaryLoss: null };
        await SetAttributeAsync(ResourceNames.AdmissionAttribute, ToValue(isAdmitted), AdmissionDelay)
            .ConfigureAwait(false);
    }

    private static string ToValue(bool isHealthy) => isHealthy ? "1" : "0";

    private static Task SetAttributeAsync(string name, string value, string delay) =>
        UpdateAttributeAsync(name, "-B", value, "-d", delay);

    /// <exception cref="ClusterException">Pacemaker has not accepted the change.</exception>
    private static async Task UpdateAttributeAsync(string name, params string[] options)
    {
        if (
            !await ExternalTool
                .SucceedsAsync(["attrd_updater", "-n", name, .. options], s_responseTimeout)
                .ConfigureAwait(false)
        )
            throw new ClusterException($"cannot set node attribute {name}");
    }
}
