using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Processes;
using Dcp.Server.Config;

namespace Dcp.Cluster.Agents;

/// <summary>
/// The resource agent <c>ocf:dcp:vip</c>: a floating address for clients of dcp. Before the address moves, dcp lets its
/// clients' transactions end and disconnects them, so that no transaction is lost.
/// </summary>
/// <param name="config">Null if the file is invalid now. The address can still be removed.</param>
internal sealed class VipAgent(AgentContext context, DcpConfig? config, TimeProvider clock)
{
    private const int AnnouncementCount = 3;
    private static readonly TimeSpan s_announceInterval = TimeSpan.FromMilliseconds(40);

    // Long enough for a host under full load. An address is useless while its dcp still refuses clients.
    private static readonly TimeSpan s_acceptTimeout = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan s_drainMargin = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_defaultDrainTimeout = TimeSpan.FromSeconds(10);

    // All steps of a stop must fit into Pacemaker's timeout, which is the drain timeout plus 20 s.
    private static readonly TimeSpan s_resetStepTimeout = TimeSpan.FromSeconds(3);
    private static readonly TimeSpan s_stopMargin = TimeSpan.FromSeconds(15);

    internal static string Metadata =>
        AgentMetadata.Write(
            "vip",
            "Manages a virtual IP address for dcp's clients",
            "Adds an IP address to an interface and announces it. Before the address is removed, dcp disconnects "
                + "its idle clients with 57P01 and waits for open transactions to finish, up to the drain timeout. "
                + "The recurring monitor adds the address again if another program has removed it.",
            [
                new AgentParameter("ip", "string", true, "The IPv4 or IPv6 address"),
                new AgentParameter(
                    "cidr_netmask",
                    "integer",
                    false,
                    "Network prefix length; defaults to 32 for IPv4 and 128 for IPv6"
                ),
                new AgentParameter(
                    "nic",
                    "string",
                    false,
                    "Network interface; defaults to the one with an address in the same subnet"
                ),
                new AgentParameter("config", "string", true, "dcp's configuration file"),
                new AgentParameter(
                    "drain",
                    "time",
                    false,
                    "How long to wait for open transactions before terminating them",
                    "10s"
                ),
            ],
            [new("start", 30), new("stop", 30), new("monitor", 10, 2), new("meta-data", 5), new("validate-all", 5)]
        );

    /// <summary>The reason why the parameters are invalid; null if they are valid.</summary>
    internal string? Validate()
    {
        if (!IPAddress.TryParse(context.GetString("ip"), out var address))
            return $"ip must be an IPv4 or IPv6 address, not '{context.GetString("ip")}'";
        if (PrefixLength < 1 || PrefixLength > Networks.GetBitCount(address))
            return $"cidr_netmask must be from 1 to {Networks.GetBitCount(address)}, not '{context.GetString("cidr_netmask")}'";
        return context.GetDuration("drain", s_defaultDrainTimeout) is null
            ? $"drain must be a duration such as 10s, not '{context.GetString("drain")}'"
            : null;
    }

    private IPAddress Address => IPAddress.Parse(context.GetString("ip")!);

    private bool IsIPv6 => Address.AddressFamily == AddressFamily.InterNetworkV6;

    private int PrefixLength =>
        context.GetString("cidr_netmask") is not { } text ? Networks.GetBitCount(Address)
        : int.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var prefix) ? prefix
        : 0;

    internal async Task<int> StartAsync()
    {
        // A cloud's agent may have added the address already.
        var currentInterface = FindCurrentInterface();
        if ((currentInterface ?? ChooseInterface()) is not { } device)
            return context.Fail(
                OcfCode.NotInstalled,
                $"no interface has an address in the subnet of {Address}/{PrefixLength}; specify one with nic"
            );

        // dcp has to accept clients of the address again before the first one arrives. A dcp that is only starting
        // accepts them anyway.
        if (await RunCommandAsync($"ACCEPT \"{Address}\"", s_acceptTimeout, ignoreNotRunning: true) is { } problem)
            return context.Fail(OcfCode.GenericError, $"dcp is not accepting clients on {Address}: {problem}");
        if (currentInterface is null && await AddAsync(device) is { Ok: false } addResult)
            return context.Fail(OcfCode.GenericError, addResult.ErrorMessage);
        for (var i = 0; i < AnnouncementCount; i++)
        {
            if (i > 0)
                await Task.Delay(s_announceInterval, clock);
            AddressAnnouncer.Announce(device, Address);
        }

        return OcfCode.Success;
    }

    internal async Task<int> StopAsync()
    {
        var startedAt = clock.GetTimestamp();

        // Without the address, a database or a link to the clients, no transaction can end, and waiting would only
        // prolong the outage. The clients must still be disconnected, or they would keep their locks. A dcp that did
        // not answer the last monitor is not asked. Otherwise the agent waits, because a slow dcp must not lose its
        // transactions.
        var drainTimeout =
            PoolerRecord.HasAnyLostDatabase(context.StateDirectory) || !ListCurrentInterfaces().Any(Networks.HasCarrier)
                ? TimeSpan.Zero
                : context.GetDuration("drain", s_defaultDrainTimeout)!.Value;
        var isResponsive = !PoolerRecord.IsAnyUnresponsive(context.StateDirectory);
        if (isResponsive && PoolerEndPoint.FindLocal(context, config) is { } pooler)
            await pooler.RunCommandAsync(GetDrainCommand, drainTimeout + s_drainMargin);
        foreach (var device in ListCurrentInterfaces())
        {
            await ResetConnectionsAsync(device);
            if (await RemoveAsync(device) is { Ok: false } removeResult && ListCurrentInterfaces().Contains(device))
                return context.Fail(OcfCode.GenericError, removeResult.ErrorMessage);
        }

        // The drain is over. Otherwise this healthy standby would not be ready until the address returns.
        var timeLeft = drainTimeout + s_stopMargin - clock.GetElapsedTime(startedAt);
        if (isResponsive && timeLeft > s_resetStepTimeout)
            await RunCommandAsync($"ACCEPT \"{Address}\"", s_resetStepTimeout);
        return OcfCode.Success;

        // After an online restart, the new process continues the drain with the remaining time.
        string GetDrainCommand() =>
            $"DRAIN \"{Address} {Math.Max(0, (long)(drainTimeout - clock.GetElapsedTime(startedAt)).TotalMilliseconds)}\"";
    }

    /// <summary>Also repeats the announcement. A router that missed it would use the old node for minutes.</summary>
    internal async Task<int> MonitorAsync()
    {
        // Another program may remove the address at any moment, so everything follows from this one look.
        var device = FindCurrentInterface();

        // Pacemaker's one-time probe also runs on nodes that should not have the address.
        if (!context.IsRecurring)
            return device is null ? OcfCode.NotRunning : OcfCode.Success;
        if (device is null)
            return await RepairAsync();
        TryAnnounce(device);
        return OcfCode.Success;
    }

    /// <summary>Adds a removed address again. Its connections survive that.</summary>
    private async Task<int> RepairAsync()
    {
        VipRepairPolicy policy = new(context, clock);
        var (objection, canMove) = await policy.AskAsync();
        if (objection is not null)
            return FailAsMissing(objection);
        if (ChooseInterface() is not { } device)
            return FailAsMissing("no interface has an address in its subnet");
        if (await AddAsync(device) is { Ok: false } addResult)
            return FailAsMissing(addResult.ErrorMessage);
        TryAnnounce(device);

        var count = policy.CountRepair();
        var text =
            $"{Address} was removed from {device}, and has been added again (repair {count} within {VipRepairPolicy.Window.TotalSeconds} s)";
        context.Log(text);
        await HelperProcess.LogAsync(text);

        // With this code, Pacemaker moves the VIP, and the stop finds an address to drain. On the last node, it would
        // only stop the VIP.
        return count >= VipRepairPolicy.MaxRepairs && canMove
            ? context.Fail(OcfCode.NotInstalled, $"another program keeps removing {Address} from {device}")
            : OcfCode.Success;

        int FailAsMissing(string reason) =>
            context.Fail(OcfCode.NotRunning, $"{Address} is missing, and was not added again: {reason}");
    }

    private void TryAnnounce(string device)
    {
        try
        {
            AddressAnnouncer.Announce(device, Address);
        }
        catch (Exception e) when (e is ClusterException or SocketException)
        {
            // The link may only be flapping. The pooler's monitor reports it, with a delay.
        }
    }

    /// <summary>
    /// Resets the connections that dcp has not closed: those that arrived after the drain, or all if it hangs. Without
    /// the address, the kernel could not tell their clients, and one that waits for a response would wait for hours.
    /// </summary>
    private async Task ResetConnectionsAsync(string device)
    {
        // Without its local route, the address receives nothing but can still send. So no new connection slips in.
        await TryRunAsync([
            "ip",
            IsIPv6 ? "-6" : "-4",
            "route",
            "flush",
            "table",
            "local",
            "exact",
            $"{Address}",
            "dev",
            device,
        ]);
        await TryRunAsync(["ss", "--kill", "--tcp", "--numeric", "state", "established", "src", $"[{Address}]"]);
    }

    /// <summary>Only logs a failure, because Pacemaker fences a node that fails to stop a resource.</summary>
    private async Task TryRunAsync(string[] command)
    {
        try
        {
            await ExternalTool.GetOutputAsync(command, s_resetStepTimeout);
        }
        catch (ClusterException e)
        {
            context.Log($"clients of {Address} may not notice that it has moved: {e.Message}");
        }
    }

    /// <summary>Null if dcp has run the command; otherwise the reason.</summary>
    private Task<string?> RunCommandAsync(string command, TimeSpan timeout, bool ignoreNotRunning = false) =>
        PoolerEndPoint.FindLocal(context, config)?.RunCommandAsync(command, timeout, ignoreNotRunning)
        ?? Task.FromResult<string?>("dcp was never started on this node");

    private Task<ToolResult> AddAsync(string device)
    {
        List<string> command = ["ip", "address", "add", $"{Address}/{PrefixLength}", "dev", device];

        // Without duplicate address detection, as Pacemaker guarantees that the address is unique. And never as the
        // source of this host's own connections, which would break when it moves. IPv4 does not need this, because the
        // address is not the first one in its network.
        if (IsIPv6)
            command.AddRange(["nodad", "preferred_lft", "0"]);
        return ExternalTool.RunAsync(command, ExternalTool.DefaultTimeout);
    }

    /// <summary>Removes the address with every prefix, because a cloud's helper may have added it as /32.</summary>
    private Task<ToolResult> RemoveAsync(string device)
    {
        try
        {
            // Otherwise Linux removes all addresses of a subnet with its first one.
            if (!IsIPv6)
                File.WriteAllText($"/proc/sys/net/ipv4/conf/{device}/promote_secondaries", "1");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            context.Log($"other addresses of {device} may be removed with {Address}: {e.Message}");
        }

        return ExternalTool.RunAsync(
            ["ip", "address", "flush", "dev", device, "to", $"{Address}"],
            ExternalTool.DefaultTimeout
        );
    }

    /// <summary>The interface that has the address; null if there is none.</summary>
    private string? FindCurrentInterface() => ListCurrentInterfaces().FirstOrDefault();

    private List<string> ListCurrentInterfaces() =>
        [.. Networks.ListInterfaces(unicast => unicast.Address.Equals(Address))];

    private string? ChooseInterface() => context.GetString("nic") ?? Networks.FindInterfaceInNetwork(Address);
}
