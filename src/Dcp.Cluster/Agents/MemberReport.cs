using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>Compares a member's running dcp with its files.</summary>
internal static class MemberReport
{
    /// <param name="served">Null if the running dcp is too old to tell.</param>
    internal static NodeReport Create(PoolerFile file, ServedConfig? served, int supervisor)
    {
        NodeReport report = new()
        {
            Digests = [.. served?.ListCompared(file.Config, ConfigDirectory.Default) ?? []],
            HasNoUsers = served?.HasNoUsers ?? file.HasNoUsers,
            IsBehind = HelperProcess.IsBehind,
        };
        if (file.Config is not { } config)
            return report;
        try
        {
            report = report with
            {
                NeedsReload = [.. served?.ListNeedingReload(config) ?? []],
                NeedsRestart = [.. served?.ListNeedingRestart(config) ?? []],
                RunsAsRoot = RunsAsRoot(config, supervisor),
            };

            // The next edit overwrites these files, so this is the only chance to keep them for a rollback.
            if (report.NeedsReload.Count == 0 && file.Fault is null)
                ConfigStore.Default.SetServed(ConfigDirectory.Default.Read(config));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk is no failure of dcp.
        }

        return report;
    }

    /// <summary>
    /// With the user setting, dcp gives up root by itself, but has no access to Corosync until it is adopted.
    /// </summary>
    private static bool RunsAsRoot(DcpConfig config, int supervisor) =>
        PoolerAccount.Choose(config) is { } account
        && (
            account != PoolerAccount.ReadCurrent()
            || (string.IsNullOrEmpty(config.Pooler.User) && ProcessGroup.IsRoot(supervisor))
        );
}
