using System.Net.Sockets;
using System.Text;
using Dcp.Client;

namespace Dcp.Server.Hosting;

/// <summary>
/// Reports the state of the process to systemd (sd_notify's protocol: a datagram to the socket in NOTIFY_SOCKET).
/// </summary>
internal static class ServiceManager
{
    internal static void NotifyReady() => Notify("READY=1");

    /// <summary>
    /// Like <see cref="NotifyReady"/>, for a process that has taken over from the one that the service manager knows.
    /// </summary>
    internal static void NotifyReadyAfterTakeover() => Notify($"READY=1\nMAINPID={Environment.ProcessId}");

    internal static void NotifyStopping() => Notify("STOPPING=1");

    /// <summary>Reports a reload. <see cref="NotifyReady"/> follows at its end.</summary>
    internal static void NotifyReloading(TimeProvider clock) =>
        Notify(
            $"RELOADING=1\nMONOTONIC_USEC={(long)((Int128)clock.GetTimestamp() * 1_000_000 / clock.TimestampFrequency)}"
        );

    private static void Notify(string state)
    {
        if (Environment.GetEnvironmentVariable("NOTIFY_SOCKET") is not { Length: > 0 } path)
            return;
        try
        {
            using Socket socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
            socket.SendTo(Encoding.UTF8.GetBytes(state), SimpleQuerySettings.CreateUnixEndPoint(path));
        }
        catch (SocketException)
        {
            // The service manager does not listen any more, which is no reason to stop.
        }
    }
}
