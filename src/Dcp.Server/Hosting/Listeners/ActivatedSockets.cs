using System.Globalization;
using System.Net;
using System.Net.Sockets;

namespace Dcp.Server.Hosting;

/// <summary>
/// Listening sockets that systemd has opened (socket activation). They replace listen_addr and unix_socket_dir. They
/// still belong to systemd, so the file of a Unix socket is not removed.
/// </summary>
internal static class ActivatedSockets
{
    private const int FirstDescriptor = 3;

    private static readonly List<EndPoint> s_endPoints = [];

    internal static IReadOnlyList<string> Names => [.. s_endPoints.Select(InheritedSockets.GetKey)];

    /// <summary>
    /// The addresses of these sockets. Empty if the process was not started with any, and did not take over any.
    /// </summary>
    internal static IReadOnlyList<EndPoint> Adopt()
    {
        if (ReadIntVariable("LISTEN_PID") != Environment.ProcessId)
            return s_endPoints;
        for (
            var descriptor = FirstDescriptor;
            descriptor < FirstDescriptor + ReadIntVariable("LISTEN_FDS");
            descriptor++
        )
            Add(descriptor);

        // The sockets are only for this process, not for programs that it starts.
        Environment.SetEnvironmentVariable("LISTEN_PID", null);
        Environment.SetEnvironmentVariable("LISTEN_FDS", null);
        return s_endPoints;
    }

    internal static void Add(int descriptor)
    {
        using Socket socket = new(new SafeSocketHandle(descriptor, ownsHandle: false));
        if (socket.LocalEndPoint is not { } endPoint)
            return;
        InheritedSockets.Add(endPoint, descriptor);
        s_endPoints.Add(endPoint);
    }

    private static int ReadIntVariable(string variable) =>
        int.TryParse(
            Environment.GetEnvironmentVariable(variable),
            NumberStyles.None,
            CultureInfo.InvariantCulture,
            out var number
        )
            ? number
            : 0;
}
