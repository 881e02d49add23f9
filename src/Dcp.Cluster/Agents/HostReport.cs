using System.Globalization;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Tools;

namespace Dcp.Cluster.Agents;

/// <summary>
/// Reports the state of a host to the cluster with node attributes. Pacemaker prefers healthy hosts for addresses, and
/// the status command compares them.
/// </summary>
internal sealed class HostReport(PoolerRecord record, TimeProvider clock)
{
    private static readonly TimeSpan s_answerLimit = TimeSpan.FromSeconds(1);

    /// <summary>Pacemaker forgets attributes when it restarts, so they are sent again.</summary>
    private static readonly TimeSpan s_repeat = TimeSpan.FromSeconds(10);

    // If a database is down, all hosts lose it, but each notices at a different time. When their reports take effect
    // together, no address moves. One after the other, they would move every address once for nothing. A file may also
    // be missing for the moment in which it is replaced.
    private const string Delay = "2s";

    /// <summary>After this time, all reports have taken effect.</summary>
    internal static readonly TimeSpan Settled = TimeSpan.FromSeconds(3);

    /// <summary>The value for files with which dcp would not start.</summary>
    internal const string Unusable = "unusable";

    /// <summary>Reports about the dcp that Pacemaker runs here, for other programs than its agent.</summary>
    internal static HostReport OfThisHost() =>
        new(new PoolerRecord(AgentContext.UsualScratch, ResourceNames.Pooler), TimeProvider.System);

    /// <summary>
    /// Reports what has changed, and everything from time to time. If that fails, dcp still works: the next call then
    /// reports everything again.
    /// </summary>
    internal async Task TellAsync(PoolerFile file, bool always)
    {
        always |= record.Said is null || record.ReportAge(clock) >= s_repeat;
        try
        {
            await TellDifferencesAsync(file, always).ConfigureAwait(false);
        }
        catch (Exception e) when (e is ClusterException or IOException or UnauthorizedAccessException)
        {
            record.Said = "";
        }
    }

    private async Task TellDifferencesAsync(PoolerFile file, bool always)
    {
        if (file.Config is { } config)
        {
            var value = await PoolerEndPoint.ReachesDatabaseAsync(config, clock).ConfigureAwait(false) ? "1" : "0";
            if (record.DatabaseState != value)
            {
                always = true;
                record.DatabaseState = value;
            }
            if (always)
                await SetAsync(ResourceNames.DatabaseAttribute, value, Delay).ConfigureAwait(false);
        }
        var port = (record.IsIncomplete ? 0 : record.Port).ToString(CultureInfo.InvariantCulture);
        var files = file.Digest() ?? Unusable;
        if (!always && record.Said == $"{port} {files}")
            return;
        await SetAsync(ResourceNames.PortAttribute, port, Delay).ConfigureAwait(false);
        await SetAsync(ResourceNames.FilesAttribute, files, "0").ConfigureAwait(false);
        record.Said = $"{port} {files}";
    }

    /// <exception cref="ClusterException">Pacemaker has not accepted the value.</exception>
    private static async Task SetAsync(string name, string value, string delay)
    {
        if (
            !await Tool.SaysYesAsync(["attrd_updater", "-n", name, "-B", value, "-d", delay], s_answerLimit)
                .ConfigureAwait(false)
        )
            throw new ClusterException($"cannot set node attribute {name}");
    }
}
