namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// The times for a kind of host: how long it may be silent, and how long powering it off may take. A long timeout
/// extends outages, while a short one powers off hosts that have only paused.
/// </summary>
/// <param name="TokenTimeoutMs">Time until a silent host counts as lost, in milliseconds.</param>
/// <param name="FencingDelaySeconds">The head start in a <see cref="FenceRace"/>. It must exceed the time that a device
/// needs to cut the power, plus the second by which the nodes' decisions may differ.</param>
internal sealed record HostKind(string Name, int TokenTimeoutMs, int FencingTimeoutSeconds, int FencingDelaySeconds)
{
    /// <summary>Physical hosts do not pause, and their management boards answer within seconds.</summary>
    internal static readonly HostKind Metal = new("metal", 1000, 60, 5);

    /// <summary>Snapshots and live migrations pause virtual machines for a second or two.</summary>
    internal static readonly HostKind Virtual = new("virtual", 3000, 60, 5);

    /// <summary>Cloud providers pause hosts for longer, and take minutes to confirm that one is off.</summary>
    internal static readonly HostKind Cloud = new("cloud", 10_000, 300, 30);

    internal static readonly IReadOnlyList<HostKind> All = [Metal, Virtual, Cloud];
}
