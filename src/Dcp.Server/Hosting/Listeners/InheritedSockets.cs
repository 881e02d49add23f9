using System.Globalization;
using System.Net;
using Dcp.Net;
using Dcp.Server.Takeover;

namespace Dcp.Server.Hosting;

/// <summary>
/// Listening sockets that a supervisor keeps, and passes to each process that it starts. An environment variable has
/// their numbers. Also sockets of a process that is taken over, and those that change their owner. Any thread.
/// </summary>
internal static class InheritedSockets
{
    internal const string ListenVariable = "DCP_LISTEN";

    private static readonly Lock s_lock = new();

    /// <summary>The sockets whose files belong to this process.</summary>
    private static readonly HashSet<string> s_takenOverKeys = [];
    private static readonly Dictionary<string, int> s_descriptorsByKey = Parse(
        Environment.GetEnvironmentVariable(ListenVariable)
    );

    /// <summary>
    /// Adds a socket of the process that is being taken over. It now belongs to this process, or still to the service
    /// manager.
    /// </summary>
    internal static void TakeOver(ITakeoverReceiver receiver, (string Name, int Descriptor) listener)
    {
        if (receiver.ActivatedSocketNames.Contains(listener.Name))
            ActivatedSockets.Add(listener.Descriptor);
        else
            TakeOver(listener.Name, listener.Descriptor);
    }

    /// <summary>Adds a socket of the process that is being taken over. Its file now belongs to this process.</summary>
    internal static void TakeOver(string name, int descriptor)
    {
        lock (s_lock)
        {
            s_descriptorsByKey[name] = descriptor;
            s_takenOverKeys.Add(name);
        }
    }

    /// <summary>
    /// Closes a listener of this process and keeps its socket for the next one with the same address, so that no client
    /// is refused in between.
    /// </summary>
    internal static ValueTask LeaveOpenAsync(Listener listener)
    {
        if (
            listener.Descriptor is not { } descriptor
            || DescriptorChannel.Duplicate(descriptor) is not (>= 0 and var copy)
        )
            return listener.UnbindAsync();
        TakeOver(GetKey(listener.LocalEndPoint), copy);
        return listener.HandOffAsync();
    }

    /// <summary>
    /// Closes sockets of the process that is being taken over at which this process does not listen. Clients would wait
    /// there without an answer.
    /// </summary>
    internal static void CloseUnused()
    {
        lock (s_lock)
        {
            foreach (var name in s_takenOverKeys)
            {
                if (s_descriptorsByKey.Remove(name, out var descriptor))
                    DescriptorChannel.Close(descriptor);
            }

            s_takenOverKeys.Clear();
        }
    }

    /// <summary>Adds a socket that another process has opened and keeps.</summary>
    internal static void Add(EndPoint endPoint, int descriptor)
    {
        lock (s_lock)
            s_descriptorsByKey[GetKey(endPoint)] = descriptor;
    }

    /// <summary>
    /// Adds the existing socket for this address to <paramref name="settings"/>, if there is one. Each is used only
    /// once: the listener closes it when it stops, and its descriptor may then belong to another file.
    /// </summary>
    internal static ListenSettings Apply(EndPoint endPoint, ListenSettings settings)
    {
        var name = GetKey(endPoint);
        lock (s_lock)
        {
            return settings with
            {
                Descriptor = s_descriptorsByKey.Remove(name, out var descriptor) ? descriptor : null,
                OwnsSocketFile = s_takenOverKeys.Remove(name),
            };
        }
    }

    /// <summary>Writes the sockets, one per line: <c>7=0.0.0.0:6432</c>. <see cref="Parse"/> reads them.</summary>
    internal static string Serialize(IEnumerable<(EndPoint EndPoint, int Descriptor)> sockets) =>
        string.Join('\n', sockets.Select(socket => $"{socket.Descriptor}={GetKey(socket.EndPoint)}"));

    internal static Dictionary<string, int> Parse(string? text)
    {
        Dictionary<string, int> sockets = [];
        foreach (var line in (text ?? "").Split('\n', StringSplitOptions.RemoveEmptyEntries))
        {
            var equalsIndex = line.IndexOf('=', StringComparison.Ordinal);
            if (
                equalsIndex > 0
                && int.TryParse(
                    line.AsSpan(0, equalsIndex),
                    NumberStyles.None,
                    CultureInfo.InvariantCulture,
                    out var descriptor
                )
            )
                sockets[line[(equalsIndex + 1)..]] = descriptor;
        }

        return sockets;
    }

    internal static string GetKey(EndPoint endPoint) => endPoint.ToString() ?? "";
}
