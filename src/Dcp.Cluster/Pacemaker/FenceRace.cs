namespace Dcp.Cluster.Pacemaker;

/// <summary>
/// Two nodes without a quorum device both keep quorum when their link breaks, and each fences the other. A delay on the
/// first node's device lets that node win. Pacemaker's priority-fencing-delay would favor the holder of a VIP, but it
/// leaves a tie if both nodes hold one, or neither does.
/// </summary>
internal static class FenceRace
{
    private const string DelayParameter = "pcmk_delay_base";

    /// <summary>Adds the delay where a race is possible, unless the operator has chosen one.</summary>
    internal static IReadOnlyList<FenceDevice> Settle(
        IReadOnlyList<FenceDevice> devices,
        IReadOnlyList<string> nodes,
        HostKind hostKind
    )
    {
        if (nodes.Count != 2 || HasDelay(devices))
            return devices;
        KeyValuePair<string, string> delay = new(DelayParameter, $"{hostKind.FencingDelaySeconds}s");
        return
        [
            .. devices.Select(device =>
                device.Node == nodes[0] ? device with { Parameters = [.. device.Parameters, delay] } : device
            ),
        ];
    }

    private static bool HasDelay(IEnumerable<FenceDevice> devices) =>
        devices.SelectMany(device => device.Parameters).Any(pair => IsDelay(pair.Key));

    private static bool IsDelay(string? parameter) => parameter is DelayParameter or "pcmk_delay_max" or "delay";
}
