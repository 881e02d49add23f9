using Dcp.Cluster;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;

namespace Dcp.Lab;

/// <summary>
/// Creates a lab's directory, switch, client, database, BMC and hosts, and waits until the VIP responds.
/// </summary>
internal sealed class LabBuilder(LabDirectory lab, LabInfo info, Action<string> log, TimeProvider clock)
{
    private static readonly TimeSpan s_vipTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan s_settleTimeout = TimeSpan.FromSeconds(120);
    private static readonly TimeSpan s_corosyncTimeout = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    /// <summary>The size of each node's pool.</summary>
    internal int PoolSize { get; init; } = 20;

    /// <summary>Replaces the lab's own database; null for none.</summary>
    internal OutsideDatabase? OutsideDatabase { get; init; }

    /// <summary>The time from powering on the hosts until one of them holds the VIP.</summary>
    internal TimeSpan TimeToVip { get; private set; }

    /// <exception cref="ClusterException">A requirement is missing, or a step failed. Nothing is left
    /// behind.</exception>
    internal async Task<LabHosts> BuildAsync(CancellationToken cancellation)
    {
        await LabRequirements.EnsureAsync();
        if (lab.Exists && new LabSwitch(lab).InitPid is not null)
            throw new ClusterInputException($"lab '{lab.Name}' is already running; remove it with 'dcp lab down'");
        await LabCleaner.CleanAsync(lab, clock);
        try
        {
            return await CreateAsync(cancellation);
        }
        catch
        {
            await LabCleaner.CleanAsync(lab, clock);
            throw;
        }
    }

    /// <summary>Boots one host until its Corosync responds, and removes it again.</summary>
    /// <exception cref="ClusterException">This machine cannot run a lab.</exception>
    internal async Task CheckAsync(CancellationToken cancellation)
    {
        await LabRequirements.EnsureAsync();
        try
        {
            WriteFiles();
            await new LabSwitch(lab).StartAsync();
            LabHosts hosts = new(lab);
            await InstallNodesAsync(hosts, LabPlan.CreatePoolerConfig(lab.Name, info));
            var host = hosts.Nodes[0];
            await host.BootAsync();
            var query = host.WrapCommand(["corosync-cfgtool", "-s"]);
            if (!await Polling.UntilAsync(() => ExternalTool.SucceedsAsync(query), s_corosyncTimeout, cancellation))
                throw new ClusterException($"{host.Name} did not boot: Corosync does not respond{ReadLogs(hosts)}");
        }
        finally
        {
            await LabCleaner.CleanAsync(lab, clock);
        }
    }

    private async Task<LabHosts> CreateAsync(CancellationToken cancellation)
    {
        WriteFiles();
        LabSwitch labSwitch = new(lab);
        await labSwitch.StartAsync();
        LabHosts hosts = new(lab);
        await hosts.Client.BootAsync();
        await LabProcesses.StartAsync(
            lab,
            $"{lab.Root}/bmc.log",
            labSwitch.WrapCommand([.. SelfCommand.Arguments, "lab", "bmc", "--name", lab.Name])
        );
        if (info.IsProduction)
            await LabNameServer.StartAsync(lab, labSwitch);
        log("preparing the database");
        if (OutsideDatabase is null)
            await hosts.Database.CreateAsync(cancellation);
        else
            await OutsideDatabase.AttachAsync(labSwitch);
        var poolerConfig = LabPlan.CreatePoolerConfig(
            lab.Name,
            info,
            PoolSize,
            OutsideDatabase?.FormatEntry(),
            OutsideDatabase?.AccessSettings
        );
        log($"starting {hosts.Nodes.Count} hosts with Corosync, Pacemaker and dcp");
        await InstallNodesAsync(hosts, poolerConfig);

        var startedAt = clock.GetTimestamp();
        await Task.WhenAll(hosts.Nodes.Select(host => host.BootAsync()));
        while (hosts.GetVipHolders().Count == 0)
        {
            if (clock.GetElapsedTime(startedAt) > s_vipTimeout)
                throw new ClusterException(
                    $"no host started the VIP within {s_vipTimeout.TotalSeconds} s: "
                        + $"{await hosts.FindProblemAsync(cancellation)}{ReadLogs(hosts)}"
                );
            await Task.Delay(s_pollInterval, clock, cancellation);
        }

        TimeToVip = clock.GetElapsedTime(startedAt);
        await hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);
        await BalanceVipsAsync(hosts, cancellation);
        await new LabPortForwarder(lab).StartAsync(labSwitch);
        return hosts;
    }

    private async Task InstallNodesAsync(LabHosts hosts, string poolerConfig)
    {
        var corosyncConf = CorosyncConf.Write(
            lab.Name,
            LabPlan.CreateNodes(info),
            CorosyncTiming.For(info.Nodes, info.TokenMs)
        );
        var cib = Cib.CreateDocument(LabPlan.CreateClusterModel(info)).ToString();
        var authKey = AuthKey.Create();
        ClusterBundle.Create(corosyncConf, authKey, cib, poolerConfig, LabPlan.CreateNodes(info)).Write(lab.BundleFile);
        foreach (var host in hosts.Nodes)
        {
            host.Install(corosyncConf, authKey, cib, poolerConfig);
            if (info.IsProduction)
                ProductionSetup.WriteNodeFiles($"{lab.HostDirectory(host.Name)}/upper");
            await host.SetPacemakerPermissionsAsync();
        }
    }

    /// <summary>
    /// Spreads the VIPs over the hosts. The first hosts to be ready got all the VIPs, and Pacemaker does not rebalance.
    /// </summary>
    private static async Task BalanceVipsAsync(LabHosts hosts, CancellationToken cancellation)
    {
        // This order keeps the first VIP in place and moves the others at most once.
        for (var i = 1; i < hosts.Vips.Count; i++)
        {
            if (hosts.Nodes.FirstOrDefault(host => host.HasAddress(hosts.Vips[i])) is not { } holder)
                continue;
            if (CountVips(holder) <= hosts.Nodes.Min(CountVips) + 1)
                continue;
            string[] moveCommand = [.. SelfCommand.Arguments, "cluster", "move", ResourceNames.Vip(i)];
            if (await holder.RunAsync(moveCommand, s_settleTimeout, cancellation) is { Ok: false } result)
                throw new ClusterException($"cannot spread the VIPs over the hosts: {result.ErrorMessage}");
            await hosts.WaitUntilStableAsync(s_settleTimeout, cancellation);
        }

        int CountVips(LabHost host) => hosts.Vips.Count(host.HasAddress);
    }

    private void WriteFiles()
    {
        lab.Create();
        foreach (
            var directory in new[]
            {
                lab.ScriptsDirectory,
                lab.HostsDirectory,
                $"{lab.LayersDirectory}/etc",
                $"{lab.LayersDirectory}/usr/sbin",
                $"{lab.LayersDirectory}/usr/lib/ocf/resource.d/{ResourceNames.Provider}",
            }
        )
            Directory.CreateDirectory(directory);
        lab.WriteInfo(info);
        foreach (var script in new[] { "database.sh", "host.sh", "network.sh", "service.sh" })
        {
            using var source = typeof(LabBuilder).Assembly.GetManifestResourceStream(script)!;
            using var target = File.Create($"{lab.ScriptsDirectory}/{script}");
            source.CopyTo(target);
        }

        // A container's own file is a mount, which the hosts' overlays do not show.
        File.WriteAllText($"{lab.LayersDirectory}/etc/hosts", "127.0.0.1 localhost\n::1 localhost\n");
        WriteExecutable(
            $"{lab.LayersDirectory}/usr/sbin/{LabPlan.FenceAgent}",
            SelfCommand.CreateExecScript("lab", "fence")
        );
        AgentScripts.Write($"{lab.LayersDirectory}/usr/lib/ocf/resource.d");
    }

    private static void WriteExecutable(string path, string text)
    {
        File.WriteAllText(path, text);
        if (!OperatingSystem.IsWindows())
            File.SetUnixFileMode(path, AgentScripts.ExecutableMode);
    }

    private string ReadLogs(LabHosts hosts) => string.Concat(hosts.Nodes.Select(host => lab.ReadLogTails(host.Name)));
}
