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
internal sealed class HostReporter(PoolerRecord record, TimeProvider clock)
{
    internal static readonly TimeSpan ResponseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Pacemaker forgets attributes when it restarts, so they are sent again.</summary>
    private static readonly TimeSpan s_resendInterval = TimeSpan.FromSeconds(10);

    // When a database stops or returns, each host notices at its next monitor. The delay makes their reports take
    // effect together, so no address moves. Monitors can be over 3 s apart if the host is busy, or a probe times out.
    private static readonly TimeSpan s_reachabilityDelay = TimeSpan.FromSeconds(5);

    /// <summary>A file may be missing for the moment in which it is replaced.</summary>
    private static readonly TimeSpan s_portDelay = TimeSpan.FromSeconds(2);

    /// <summary>Outlasts a link that renegotiates.</summary>
    private static readonly TimeSpan s_linkDelay = TimeSpan.FromSeconds(5);

    /// <summary>Two of dcp's probe intervals, in which every node notices a rejection that concerns them all.</summary>
    private static readonly TimeSpan s_admissionDelay = TimeSpan.FromSeconds(10);

    /// <summary>After this time, the reports of a healthy host have taken effect.</summary>
    internal static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(6);

    private readonly FlapLimiter _flapLimiter = new(record, clock);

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
                var isReachable = await new DatabaseProbe(clock).ReachesAnyAsync(config, databaseAddresses ?? []);
                await ReportReachabilityAsync(ToValue(isReachable), force);
            }

            // The report tells readers that the problems are there, so they come first.
            if (nodeReport is not null)
                await ReportProblemsAsync(nodeReport.Problems, force);
            await ReportChangesAsync(file, force, nodeReport);
        }
        catch (Exception e) when (e is ClusterException or IOException or UnauthorizedAccessException)
        {
            record.LastReport = "";
        }
    }

    private async Task ReportReachabilityAsync(string value, bool force)
    {
        const string Name = ResourceNames.ReachabilityAttribute;
        var lastValue = ToValue(!_flapLimiter.ReportsFault(Name));
        var attribute = await _flapLimiter.ApplyAsync(new(Name, value, s_reachabilityDelay));
        if (!force && record.DatabaseReachability == value && attribute.Value == lastValue)
            return;

        // The record has the truth, so that a VIP still drains while the recovery is held back.
        record.DatabaseReachability = value;
        await SetAttributeAsync(attribute);
    }

    /// <summary>A summary may count the seconds, so a new text alone waits for the next complete report.</summary>
    private async Task ReportProblemsAsync(IReadOnlyList<NodeProblem> problems, bool force)
    {
        var subjects = ProblemAttribute.Format(problems.Select(problem => problem with { Summary = "", Remedy = "" }));
        if (!force && record.LastProblems == subjects)
            return;
        await UpdateAttributeAsync(ProblemAttribute.Name, "-U", ProblemAttribute.Format(problems), "--private");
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
        var isInvalid = file.Config is null;
        List<DelayedValue> attributes = [];
        foreach (var attribute in ListServiceAttributes(nodeReport, links, port))
            attributes.Add(await _flapLimiter.ApplyAsync(attribute));
        var summary = $"{string.Join(' ', attributes.Select(attribute => attribute.Value))} {isInvalid} {nodeReport}";
        if (!force && record.LastReport == summary)
            return;

        if (isInvalid)
            attributes.Add(new(ResourceNames.InvalidConfigAttribute, ResourceNames.InvalidConfig, TimeSpan.Zero));
        else
            await UpdateAttributeAsync(ResourceNames.InvalidConfigAttribute, "-D");
        if (nodeReport is not null)
        {
            foreach (var unusedLink in record.Links.Except(links))
                await UpdateAttributeAsync(ResourceNames.LinkAttribute(unusedLink), "-D");
            record.Links = links;
            attributes.Add(new(ResourceNames.NodeReportAttribute, nodeReport.ToString(), TimeSpan.Zero));
        }

        foreach (var attribute in attributes)
            await SetAttributeAsync(attribute);
        record.LastReport = summary;
    }

    /// <summary>The links of the VIPs. While the file is invalid, the last known ones are still watched.</summary>
    private IReadOnlyList<string> ListLinks(PoolerFile file) =>
        file.Config is { } config && ClusterConfigReader.Read(config).Config is { } cluster
            ? [.. cluster.Vips.Select(vip => vip.Link).Distinct()]
            : record.Links;

    /// <summary>The port, and on a member also its links and its admission.</summary>
    private static IEnumerable<DelayedValue> ListServiceAttributes(
        NodeReport? report,
        IReadOnlyList<string> links,
        string port
    )
    {
        if (report is not null)
        {
            foreach (var link in links)
                yield return new(
                    ResourceNames.LinkAttribute(link),
                    ToValue(!report.DownLinks.Contains(link)),
                    s_linkDelay
                );
            var isAdmitted = report is { Rejection: null, PrimaryLoss: null };
            yield return new(ResourceNames.AdmissionAttribute, ToValue(isAdmitted), s_admissionDelay);
        }

        yield return new(ResourceNames.PortAttribute, port, s_portDelay);
    }

    private static string ToValue(bool isHealthy) => isHealthy ? "1" : "0";

    private static Task SetAttributeAsync(DelayedValue attribute) =>
        UpdateAttributeAsync(attribute.Name, "-B", attribute.Value, "-d", $"{attribute.Delay.TotalSeconds}s");

    /// <exception cref="ClusterException">Pacemaker has not accepted the change.</exception>
    private static async Task UpdateAttributeAsync(string name, params string[] options)
    {
        if (!await ExternalTool.SucceedsAsync(["attrd_updater", "-n", name, .. options], ResponseTimeout))
            throw new ClusterException($"cannot set node attribute {name}");
    }
}
