using System.Net;
using System.Net.Sockets;
using Dcp.Cluster;

namespace Dcp.Lab;

/// <summary>
/// Powers the lab's hosts on and off, like a real host's BMC. It runs outside the hosts and is reached through the
/// bridge, so an isolated host cannot fence the others. Responds to <c>ACTION HOST</c> with <c>ok</c>, <c>on</c>,
/// <c>off</c> or <c>error: reason</c>.
/// </summary>
internal sealed class LabBmc(LabDirectory lab, TimeProvider clock)
{
    /// <summary>A real device cuts the power seconds after a command, even if the sender is off by then.</summary>
    internal static readonly TimeSpan SlowFencingTime = TimeSpan.FromSeconds(2);

    private static readonly TimeSpan s_rebootDelay = TimeSpan.FromSeconds(1);

    private readonly IReadOnlyList<string> _hostNames = LabPlan.NodeNames(lab.ReadInfo().Nodes);

    /// <summary>Runs until the process is killed.</summary>
    internal async Task RunAsync(CancellationToken cancellation)
    {
        using TcpListener listener = new(IPAddress.Any, LabPlan.BmcPort);
        listener.Start();
        while (!cancellation.IsCancellationRequested)
            _ = ServeAsync(await listener.AcceptTcpClientAsync(cancellation));
    }

    private async Task ServeAsync(TcpClient client)
    {
        using var _ = client;
        try
        {
            using StreamReader reader = new(client.GetStream());
            await using StreamWriter writer = new(client.GetStream()) { AutoFlush = true };
            var words = (await reader.ReadLineAsync() ?? "").Split(' ');
            await writer.WriteLineAsync(await HandleAsync(words));
        }
        catch (Exception e) when (e is IOException or SocketException)
        {
            await Console.Error.WriteLineAsync($"bmc: {e.Message}");
        }
    }

    private async Task<string> HandleAsync(string[] words)
    {
        if (words is ["ping", ..])
            return "ok";
        if (words is not [var action, var name] || !_hostNames.Contains(name))
            return $"error: invalid request: {string.Join(' ', words)}";
        LabHost host = new(lab, name);
        try
        {
            switch (action)
            {
                case "status":
                    return host.InitPid is null ? "off" : "on";
                case "on":
                    await host.BootAsync();
                    return "ok";
                case "off" or "reboot" when File.Exists(lab.RefuseFencingFile):
                    FenceEvent.Append(lab, new FenceEvent(clock.GetTimestamp(), name, WasExecuted: false));
                    return "error: refused";
                case "off" or "reboot":
                    if (File.Exists(lab.SlowFencingFile))
                        await Task.Delay(SlowFencingTime, clock);
                    await host.PowerOffAsync();
                    FenceEvent.Append(lab, new FenceEvent(clock.GetTimestamp(), name, WasExecuted: true));
                    if (action == "reboot")
                        _ = BootLaterAsync(host);
                    return "ok";
                default:
                    return $"error: unknown action '{action}'";
            }
        }
        catch (ClusterException e)
        {
            return $"error: {e.Message}";
        }
    }

    private async Task BootLaterAsync(LabHost host)
    {
        try
        {
            await Task.Delay(s_rebootDelay, clock);
            await host.BootAsync();
        }
        catch (Exception e) when (e is ClusterException or IOException)
        {
            await Console.Error.WriteLineAsync($"bmc: {host.Name} failed to boot: {e.Message}");
        }
    }
}
