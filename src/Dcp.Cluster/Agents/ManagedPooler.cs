using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>Finds the dcp that Pacemaker runs on this host, for use outside the resource agent.</summary>
internal static class ManagedPooler
{
    /// <summary>Returns the record of the running dcp; null if Pacemaker runs none.</summary>
    internal static PoolerRecord? Find()
    {
        PoolerRecord record = new(AgentContext.DefaultStateDirectory, ResourceNames.Pooler);
        return record.SupervisorPid is { } pid && ProcessGroup.IsAlive(pid) ? record : null;
    }

    /// <summary>The dcp that listens on this configuration's address is the one that Pacemaker runs.</summary>
    internal static bool IsManaged(PoolerSettings settings) =>
        Find() is { } record && record.SocketPath == Target.GetSocketPath(settings.UnixSocketDir, settings.ListenPort);
}
