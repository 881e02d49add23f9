using Dcp.Cluster.Config;
using Dcp.Server.Config;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Checks which cluster this host is in. The agents' files prove nothing, because packages contain them. dcp's own
/// clusters run dcp, and have the same name in Corosync's and dcp's configuration.
/// </summary>
internal static class ClusterOwnership
{
    /// <exception cref="ClusterInputException">Corosync's configuration is for a cluster that is not dcp's.</exception>
    internal static void RequireDcpCluster(
        string confPath = "/etc/corosync/corosync.conf",
        string poolerConfigPath = ClusterBundle.PoolerConfigPath,
        string cibPath = "/var/lib/pacemaker/cib/cib.xml"
    )
    {
        // A leave removes this file first. The rest of an interrupted leave still has to be removed.
        if (!File.Exists(confPath))
            return;
        var currentName = ClusterMember.ReadClusterName(File.ReadAllText(confPath)) ?? "";
        if (currentName != ReadConfiguredName(poolerConfigPath) && !RunsDcp(cibPath))
            throw new ClusterInputException(
                $"this host is in cluster '{currentName}' ({confPath}), which is not the cluster in {poolerConfigPath}, so there "
                    + "is nothing to leave"
            );
    }

    private static bool RunsDcp(string cibPath) =>
        File.Exists(cibPath) && File.ReadAllText(cibPath).Contains("provider=\"dcp\"", StringComparison.Ordinal);

    private static string? ReadConfiguredName(string poolerConfigPath)
    {
        if (
            !File.Exists(poolerConfigPath)
            || ConfigLoader.Load(poolerConfigPath).Config is not { ClusterEntries.Count: > 0 } config
        )
            return null;
        return ClusterConfigReader.Read(config).Config?.Name;
    }
}
