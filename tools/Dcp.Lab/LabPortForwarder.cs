using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Runtime.InteropServices;
using Dcp.Cluster;
using Dcp.Cluster.Processes;

namespace Dcp.Lab;

/// <summary>
/// Forwards loopback ports to the VIP, so that a shell or browser on this machine can reach the lab. Runs as a process
/// in the lab's network.
/// </summary>
internal sealed partial class LabPortForwarder(LabDirectory lab)
{
    private const int CloneNewNet = 0x40000000;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan s_pollInterval = TimeSpan.FromMilliseconds(20);
    private static readonly int[] s_targetPorts = [LabPlan.PoolerPort, LabPlan.DashboardPort];

    private string PortsFile => $"{lab.Root}/doors";

    /// <summary>The ports on 127.0.0.1 for PostgreSQL clients and the dashboard; null if there are none.</summary>
    internal (int Pooler, int Dashboard)? Ports =>
        File.Exists(PortsFile) && File.ReadAllText(PortsFile).Split(' ') is [var poolerPort, var dashboardPort]
            ? (
                int.Parse(poolerPort, CultureInfo.InvariantCulture),
                int.Parse(dashboardPort, CultureInfo.InvariantCulture)
            )
            : null;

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
        TcpListener[] listeners = [];
        // Only this short-lived thread changes its namespace. The others stay in the lab's network with the VIPs.
        Thread thread = new(() => listeners = [.. ListenInNamespace(outerNamespace)]);
        thread.Start();
        thread.Join();
        var ports = listeners.Select(listener => ((IPEndPoint)listener.LocalEndpoint).Port);
        await File.WriteAllTextAsync($"{PortsFile}.new", string.Join(' ', ports), cancellation);
        File.Move($"{PortsFile}.new", PortsFile);
        await Task.WhenAll(listeners.Zip(s_targetPorts, (listener, port) => ServeAsync(listener, port, cancellation)));
    }

    private static IEnumerable<TcpListener> ListenInNamespace(string namespacePath)
    {
        using var handle = File.OpenHandle(namespacePath);
        if (SetNamespace((int)handle.DangerousGetHandle(), CloneNewNet) != 0)
            throw new ClusterException($"cannot enter {namespacePath}: {Marshal.GetLastPInvokeErrorMessage()}");
        foreach (var port in s_targetPorts)
            yield return TryListen(port) ?? TryListen(0)!;
    }

    /// <summary>Returns null if the port is in use.</summary>
    private static TcpListener? TryListen(int port)
    {
        TcpListener listener = new(IPAddress.Loopback, port);
        try
        {
            listener.Start();
            return listener;
        }
        catch (SocketException) when (port != 0)
        {
            listener.Dispose();
            return null;
        }
    }

    private static async Task ServeAsync(TcpListener listener, int port, CancellationToken cancellation)
    {
        while (!cancellation.IsCancellationRequested)
            _ = ForwardAsync(await listener.AcceptTcpClientAsync(cancellation), port);
    }

    private static async Task ForwardAsync(TcpClient client, int port)
    {
        using var downstream = client;
        using TcpClient upstream = new();
        try
        {
            await upstream.ConnectAsync(LabPlan.Vip, port);
            downstream.NoDelay = upstream.NoDelay = true;
            // The side that closes first has sent all its data.
            await Task.WhenAny(
                downstream.GetStream().CopyToAsync(upstream.GetStream()),
                upstream.GetStream().CopyToAsync(downstream.GetStream())
            );
        }
        catch (SocketException e)
        {
            await Console.Error.WriteLineAsync($"{LabPlan.Vip}:{port}: {e.Message}");
        }
    }

    [LibraryImport("libc", EntryPoint = "setns", SetLastError = true)]
    private static partial int SetNamespace(int descriptor, int kind);
}
