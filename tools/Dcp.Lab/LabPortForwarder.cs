using System.Globalization;
using System.Net;
using Dcp.Cluster;
using Dcp.Cluster.Processes;

namespace Dcp.Lab;

/// <summary>
/// Forwards loopback ports to the VIP and the database, so that a shell or browser on this machine can reach the lab.
/// Runs as a process in the lab's network.
/// </summary>
internal sealed class LabPortForwarder(LabDirectory lab)
{
    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);

    private string PortsFile => $"{lab.Root}/doors";

    /// <summary>The ports on 127.0.0.1; null if there are none.</summary>
    internal (int Pooler, int Dashboard, int Database)? Ports =>
        File.Exists(PortsFile)
        && Array.ConvertAll(File.ReadAllText(PortsFile).Split(' '), text =>
            int.Parse(text, CultureInfo.InvariantCulture)
        )
            is [var pooler, var dashboard, var database]
            ? (pooler, dashboard, database)
            : null;

    internal static string GetUri(int port) => $"postgresql://{LabPlan.User}@127.0.0.1:{port}/{LabPlan.DatabaseName}";

    /// <summary>
    /// Starts the process, which listens on the loopback interface of the caller's network namespace.
    /// </summary>
    internal async Task StartAsync(LabSwitch labSwitch)
    {
        var outerNamespace = $"/proc/{Environment.ProcessId}/ns/net";
        await LabProcesses.StartAsync(
            lab,
            $"{lab.Root}/doors.log",
            labSwitch.WrapCommand([.. SelfCommand.Arguments, "lab", "doors", "--name", lab.Name, outerNamespace])
        );
        for (var startedAt = TimeProvider.System.GetTimestamp(); Ports is null; await Task.Delay(s_pollInterval))
        {
            if (TimeProvider.System.GetElapsedTime(startedAt) > s_timeout)
                throw new ClusterException($"cannot forward loopback ports to the lab; see {lab.Root}/doors.log");
        }
    }

    /// <summary>Runs until the process is killed.</summary>
    /// <param name="outerNamespace">The network namespace to listen in.</param>
    internal async Task RunAsync(string outerNamespace, CancellationToken cancellation)
    {
        LabHosts hosts = new(lab);
        using var pooler = await ListenAsync(LabPlan.PoolerPort);
        using var dashboard = await ListenAsync(LabPlan.DashboardPort);
        using var database = await ListenAsync(0);
        await File.WriteAllTextAsync(
            $"{PortsFile}.new",
            $"{pooler.Port} {dashboard.Port} {database.Port}",
            cancellation
        );
        File.Move($"{PortsFile}.new", PortsFile);
        await Task.WhenAll(
            pooler.ServeAsync(() => new IPEndPoint(hosts.Vip, LabPlan.PoolerPort), cancellation),
            dashboard.ServeAsync(() => new IPEndPoint(hosts.Vip, LabPlan.DashboardPort), cancellation),
            database.ServeAsync(() => new IPEndPoint(hosts.Database.PrimaryAddress, LabPlan.DatabasePort), cancellation)
        );

        Task<TcpRelay> ListenAsync(int port) =>
            TcpRelay.ListenAsync(outerNamespace, IPAddress.Loopback, hosts.Info.IsExperiment ? 0 : port);
    }
}
