using Dcp.Cluster.Config;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;
using Dcp.Server.Telemetry;

namespace Dcp.Cluster.Agents;

/// <summary>Compares a member's running dcp with its files.</summary>
internal static class MemberReport
{
    /// <param name="servedConfig">Null if the running dcp does not tell.</param>
    internal static NodeReport Create(PoolerFile file, ServedConfig? servedConfig, int supervisorPid)
    {
        NodeReport report = new()
        {
            Digests = [.. servedConfig?.ListSharedDigests(file.Config, ConfigDirectory.Default) ?? []],
            HasNoUsers = servedConfig?.HasNoUsers ?? file.HasNoUsers,
            IsConfigBehind = HelperProcess.IsConfigBehind,
            Version = ConfigStore.Default.Installed.Version,
            Rejection = servedConfig?.Rejection,
            PrimaryLoss = servedConfig?.PrimaryLoss,
            Problems = [.. ListUnservedVips(file.Config), .. servedConfig?.ListProblems(file.Config) ?? []],
        };
        if (file.Config is not { } config)
            return report;
        try
        {
            report = report with
            {
                NamesNeedingReload = [.. servedConfig?.ListNeedingReload(config) ?? []],
                NamesNeedingRestart = [.. servedConfig?.ListNeedingRestart(config) ?? []],
                LacksClientPort = servedConfig?.LacksClientPort(config) ?? false,
                RunsAsRoot = RunsAsRoot(config, supervisorPid),
            };

            // The next edit overwrites these files, so this is the only chance to keep them for a rollback.
            if (report.NamesNeedingReload.Count == 0 && file.Fault is null)
                ConfigStore.Default.SetServed(ConfigDirectory.Default.ReadSharedFiles(config));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A full disk is no failure of dcp.
        }

        return report;
    }

    private static IEnumerable<NodeProblem> ListUnservedVips(DcpConfig? config) =>
        from vip in config is null ? [] : DeploymentChecks.ListUnservedVips(config)
        select NodeProblem.CreateCritical(
            ProblemKind.Listen,
            $"{vip}",
            $"nothing listens on the VIP {vip}.",
            $"Set listen_addr = *, then on that node: {ConfigDiagnosis.RestartCommand}"
        );

    /// <summary>
    /// With the user setting, dcp gives up root by itself, but has no access to Corosync until its account is set up
    /// for the cluster.
    /// </summary>
    internal static bool RunsAsRoot(DcpConfig config, int supervisorPid) =>
        PoolerAccount.Choose(config) is { } account
        && (
            account != PoolerAccount.ReadCurrent()
            || (string.IsNullOrEmpty(config.Pooler.User) && ProcessGroup.IsRoot(supervisorPid))
        );
}
