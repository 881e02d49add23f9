namespace Dcp.Lab.Drill;

/// <summary>Faults that a drill can inject on the host that holds the VIP, on all nodes, or on the database.</summary>
internal enum DrillFault
{
    Move,

    /// <summary>A restart with <c>dcp cluster restart</c>, as for a new port.</summary>
    DcpRestarted,

    /// <summary>A restart with <c>dcp cluster restart --online</c>, as in an upgrade.</summary>
    DcpRestartedOnline,
    DcpKilled,
    DcpFrozen,
    HostKilled,
    HostFrozen,
    LinkCut,

    /// <summary>Two nodes lose only each other, and both reach a fence device that takes seconds.</summary>
    Partition,
    DatabaseUnreachable,
    FencingRefused,
    DatabaseRestarted,
    DatabaseCrashed,

    /// <summary>The primary loses power, and the standby is promoted. Requires a lab with a standby.</summary>
    DatabaseFailover,

    /// <summary>The primary shuts down, and the standby is promoted.</summary>
    DatabaseSwitchover,

    /// <summary>The primary stops for a while, and the standby is not promoted.</summary>
    PrimaryMissing,

    /// <summary>Only the primary's pg_hba.conf rejects the node, and its server connections end.</summary>
    PrimaryRejects,

    /// <summary>An operator pauses the node for a while.</summary>
    NodePaused,

    /// <summary>The node loses only its link to the clients.</summary>
    CablePulled,

    /// <summary>pg_hba.conf rejects the node, and its server connections end.</summary>
    NodeRejected,

    /// <summary>Another program removes the VIP, while a node attribute keeps changing.</summary>
    AddressRemoved,

    /// <summary>A switchover while the first name server ignores all nodes.</summary>
    DnsSilentMove,

    /// <summary>The first name server ignores the node.</summary>
    DnsSilent,
    LinkFlap,
    StalePassword,
    DatabaseFull,
    AllCablesPulled,

    /// <summary>pg_hba.conf rejects all nodes, whose server connections stay.</summary>
    AllRejected,

    /// <summary>The node's link to the others and to the database loses a tenth of its packets for a minute.</summary>
    PacketLoss,

    /// <summary>The nodes' path drops Corosync's large packets, and the node loses the database.</summary>
    SmallMtu,
}

internal static class DrillFaultKinds
{
    internal static bool HitsDatabase(this DrillFault fault) =>
        fault
            is DrillFault.DatabaseRestarted
                or DrillFault.DatabaseCrashed
                or DrillFault.DatabaseFailover
                or DrillFault.DatabaseSwitchover
                or DrillFault.PrimaryMissing;

    internal static bool NeedsStandby(this DrillFault fault) =>
        fault
            is DrillFault.DatabaseFailover
                or DrillFault.DatabaseSwitchover
                or DrillFault.PrimaryMissing
                or DrillFault.PrimaryRejects;

    internal static bool IsSwitchover(this DrillFault fault) =>
        fault is DrillFault.Move or DrillFault.DcpRestarted or DrillFault.DnsSilentMove;

    /// <summary>The event must neither move the VIP nor abort a transaction.</summary>
    internal static bool IsHarmless(this DrillFault fault) =>
        fault
            is DrillFault.DnsSilent
                or DrillFault.NodePaused
                or DrillFault.AddressRemoved
                or DrillFault.LinkFlap
                or DrillFault.StalePassword
                or DrillFault.DatabaseFull
                or DrillFault.AllCablesPulled
                or DrillFault.AllRejected
                or DrillFault.PacketLoss;

    internal static bool DropsPackets(this DrillFault fault) => fault is DrillFault.PacketLoss or DrillFault.SmallMtu;

    /// <summary>The fault is one of <see cref="LiveNodeFaults"/>.</summary>
    internal static bool LeavesNodesAlive(this DrillFault fault) =>
        fault.IsHarmless()
        || fault
            is DrillFault.CablePulled
                or DrillFault.PrimaryMissing
                or DrillFault.PrimaryRejects
                or DrillFault.NodeRejected
                or DrillFault.SmallMtu
                or DrillFault.DnsSilentMove;
}
