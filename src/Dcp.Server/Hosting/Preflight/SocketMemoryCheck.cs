using Dcp.Net;
using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>
/// Warns if the clients' sockets can fill a container's or systemd unit's memory limit. dcp cannot refuse that memory
/// later, because the kernel accepts a burst of requests before dcp runs.
/// </summary>
internal static class SocketMemoryCheck
{
    /// <summary>The receive buffer of a new socket, with Linux's default <c>tcp_rmem</c>.</summary>
    private const long DefaultBytesPerClient = 128 * 1024;

    /// <summary>The heap and the program need the other two thirds during such a burst.</summary>
    private const int LimitPerSocketByte = 3;

    /// <summary>A smaller buffer slows even a local network too much.</summary>
    private const int MinAdvisedBuffer = 8 * 1024;

    private const long Megabyte = 1024 * 1024;

    /// <param name="root">The directory that has proc and sys; empty for the root.</param>
    internal static IEnumerable<ConfigProblem> Check(DcpConfig config, string file, string root = "")
    {
        if (FindMemoryLimit(root) is not { } limit)
            return [];
        var (clients, buffer) = (config.Pooler.MaxClientConn, config.Pooler.TcpSocketBuffer);

        // Linux doubles the requested size.
        var bytesPerClient = buffer > 0 ? 2L * buffer : DefaultBytesPerClient;
        var room = limit / LimitPerSocketByte;
        if (clients * bytesPerClient <= room)
            return [];
        var megabytes = ((clients * bytesPerClient) + Megabyte - 1) / Megabyte;
        var text =
            $"{clients} waiting clients with large requests can hold {megabytes} MB in socket buffers, and get dcp "
            + $"killed at its memory limit of {limit / Megabyte} MB; raise the limit to "
            + $"{megabytes * LimitPerSocketByte} MB, or set max_client_conn = {room / bytesPerClient}";
        if (room / clients / 2 / 1024 * 1024 is >= MinAdvisedBuffer and var advisedBuffer)
            text += $", or tcp_socket_buffer = {advisedBuffer}, which slows large transfers";
        var at = config.SettingPositions.GetValueOrDefault("max_client_conn", new Position(file, 0));
        return [new ConfigProblem(ProblemSeverity.Warning, at.File, at.Line, text)];
    }

    /// <summary>The lowest limit of dcp's cgroup and its parents. Only cgroup v2 counts sockets against it.</summary>
    private static long? FindMemoryLimit(string root)
    {
        const string prefix = "0::";
        var lines = KernelFile.Read($"{root}/proc/self/cgroup").Split('\n');
        var group = Array.Find(lines, line => line.StartsWith(prefix, StringComparison.Ordinal))?[prefix.Length..];
        long? lowest = null;
        for (; group is not null; group = Path.GetDirectoryName(group))
        {
            if (long.TryParse(KernelFile.Read($"{root}/sys/fs/cgroup{group}/memory.max"), out var limit))
                lowest = Math.Min(limit, lowest ?? limit);
        }

        return lowest;
    }
}
