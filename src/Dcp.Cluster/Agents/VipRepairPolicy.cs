using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;

namespace Dcp.Cluster.Agents;

/// <summary>
/// Decides what the monitor does about an address that another program has removed. Pacemaker's own recovery would stop
/// and start the VIP, and may choose another node for that.
/// </summary>
internal sealed class VipRepairPolicy(AgentContext context, TimeProvider clock)
{
    internal const int MaxRepairs = 3;
    internal static readonly TimeSpan Window = TimeSpan.FromSeconds(60);

    private readonly PoolerRecord _record = PoolerRecord.From(context);

    /// <summary>Asks Pacemaker at this moment, because an administrator may just have moved the address.</summary>
    /// <returns>The reason against a repair, or null; and whether another node could take the VIP.</returns>
    internal async Task<(string? Objection, bool CanMove)> AskAsync()
    {
        if (await ClusterView.FindAsync(CancellationToken.None) is not { } view)
            return ("Pacemaker does not answer", false);

        // The CIB learns of a lost quorum only after a coordinator has been elected.
        var quorum = await ExternalTool.RunAsync(["crm_node", "--quorum"], HostReporter.ResponseTimeout * 3);
        view = view with { HasQuorum = view.HasQuorum && quorum.Output.Trim() == "1" };
        return Judge(view, context.InstanceName, context.GetString("CRM_meta_on_node"));
    }

    internal static (string? Objection, bool CanMove) Judge(ClusterView view, string vipName, string? node) =>
        view.Resources.FirstOrDefault(resource => resource.Name == vipName) switch
        {
            _ when !view.HasQuorum => ("this node has no quorum", false),
            { IsUnmanaged: true } => ("the VIP is unmanaged", false),
            { IsActive: true, IsSettled: true, HasFailed: false, IsOnSeveralNodes: false } vip when vip.Node == node =>
                (null, view.HasOtherNodeFor(vip)),
            _ => ("Pacemaker does not run the VIP on this node alone", false),
        };

    /// <summary>Records a repair, and returns their number within <see cref="Window"/>.</summary>
    internal int CountRepair()
    {
        long[] repairs = [.. _record.Repairs.Where(time => clock.GetElapsedTime(time) < Window), clock.GetTimestamp()];
        _record.Repairs = repairs;
        return repairs.Length;
    }
}
