using System.Globalization;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Agents;

/// <summary>
/// Reports the state of a host to the cluster with node attributes. Pacemaker prefers healthy hosts for addresses, and
/// the status command compares them.
/// </summary>
internal sealed class HostReporter(PoolerRecord record, TimeProvider clock)
{
    private static readonly TimeSpan s_responseTimeout = TimeSpan.FromSeconds(1);

    /// <summary>Pacemaker forgets attributes when it restarts, so they are sent again.</summary>
    private static readonly TimeSpan s_resendInterval = TimeSpan.FromSeconds(10);

    // If a database is down, each host notices at a different time. The delay makes their reports take effect together,
    // so no address moves. Without the delay, every address would move once needlessly. A file may also be missing for
    // the moment in which it is replaced.
    private const string DampeningDelay = "2s";

    /// <summary>After this time, all reports have taken effect.</summary>
    internal static readonly TimeSpan SettleTime = TimeSpan.FromSeconds(3);

    /// <summary>The digest reported for a configuration with which dcp would not start.</summary>
    internal const string InvalidConfigDigest = "unusable";

    /// <summary>Creates a reporter for this host's dcp, for use outside the resource agent.</summary>
    internal static HostReporter ForThisHost() =>
        new(new PoolerRecord(AgentContext.DefaultStateDirectory, ResourceNames.Pooler), TimeProvider.System);

    /// <summary>
    /// Reports what has changed, and everything from time to time. If that fails, dcp still works: the next call then
    /// reports everything again.
    /// </summary>
    internal async Task ReportAsync(PoolerFile file, bool force, NodeReport? nodeReport = null)
    {
        force |= record.LastReport is null || record.GetReportAge(clock) >= s_resendInterval;
        try
        {
            await ReportChangesAsync(file, force, nodeReport).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ClusterException or IOException or UnauthorizedAccessException)
        {
            record.LastReport = "";
        }
    }

    private async Task ReportChangesAsync(PoolerFile file, bool force, NodeReport? nodeReport)
    {
        if (file.Config is { } config)
        {
            var reachability = await PoolerEndPoint.ReachesDatabaseAsync(config, clock).ConfigureAwait(false)
                ? "1"
                : "0";
            if (record.DatabaseReachability != reachability)
            {
                force = true;
                record.DatabaseReachability = reachability;
            }
            if (force)
                await SetAttributeAsync(ResourceNames.ReachabilityAttribute, reachability, DampeningDelay)
                    .ConfigureAwait(false);
        }
        var cannotServe =
            record.HasMissingFiles
            || nodeReport is { HasNoUsers: true } or { IsConfigBehind: true } or { LacksClientPort: true };
        var port = (cannotServe ? 0 : record.Port).ToString(CultureInfo.InvariantCulture);
        var digest = file.ComputeDigest() ?? InvalidConfigDigest;
        if (!force && record.LastReport == $"{port} {digest} {nodeReport}")
            return;
        await SetAttributeAsync(ResourceNames.PortAttribute, port, DampeningDelay).ConfigureAwait(false);
        await SetAttributeAsync(ResourceNames.ConfigDigestAttribute, digest, "0").ConfigureAwait(false);
        if (nodeReport is not null)
            await SetAttributeAsync(ResourceNames.NodeReportAttribute, nodeReport.ToString(), "0")
                .ConfigureAwait(false);
        record.LastReport = $"{port} {digest} {nodeReport}";
    }

    /// <exception cref="ClusterException">Pacemaker has not accepted the value.</exception>
    private static async Task SetAttributeAsync(string name, string value, string delay)
    {
        if (
            !await ExternalTool
                .SucceedsAsync(["attrd_updater", "-n", name, "-B", value, "-d", delay], s_responseTimeout)
                .ConfigureAwait(false)
        )
            throw new ClusterException($"cannot set node attribute {name}");
    }
}
