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
        string conf = "/etc/corosync/corosync.conf",
        string pooler = ClusterBundle.PoolerFile,
        string cib = "/var/lib/pacemaker/cib/cib.xml"
    )
    {
        // A leave removes this file first. The rest of an interrupted leave still has to be removed.
        if (!File.Exists(conf))
            return;
        var current = ClusterMember.ReadClusterName(File.ReadAllText(conf)) ?? "";
        if (current != ReadConfiguredName(pooler) && !RunsDcp(cib))
            throw new ClusterInputException(
                $"this host is in cluster '{current}' ({conf}), which is not the cluster in {pooler}, so there "
                    + "is nothing to leave"
            );
    }

    private static bool RunsDcp(string cib) =>
        File.Exists(cib) && File.ReadAllText(cib).Contains("provider=\"dcp\"", StringComparison.Ordinal);

    private static string? ReadConfiguredName(string pooler)
    {
        if (!File.Exists(pooler) || ConfigLoader.Load(pooler).Config is not { ClusterEntries.Count: > 0 } config)
            return null;
        return ClusterConfigReader.Read(config).Config?.Name;
    }
}
