namespace Dcp.Lab.Drill;

/// <summary>Options of a drill.</summary>
internal sealed record DrillPlan
{
    internal static readonly TimeSpan DefaultConnectTimeout = TimeSpan.FromMilliseconds(200);

    /// <summary>The faults to inject in rotation, until <see cref="Total"/> is reached.</summary>
    public required IReadOnlyList<DrillFault> Faults { get; init; }

    public required int Total { get; init; }

    /// <summary>The timeout for a client's connection attempt.</summary>
    public TimeSpan ConnectTimeout { get; init; } = DefaultConnectTimeout;

    /// <summary>Number of additional processes that only use CPU time.</summary>
    public int Load { get; init; }
}

/// <summary>Faults that a drill can inject on the host that holds the VIP.</summary>
internal enum DrillFault
{
    Move,

    /// <summary>A restart with <c>dcp cluster restart</c>, as in an upgrade.</summary>
    DcpRestarted,
    DcpKilled,
    DcpFrozen,
    HostKilled,
    HostFrozen,
    LinkCut,
    DatabaseUnreachable,
    FencingRefused,
}
