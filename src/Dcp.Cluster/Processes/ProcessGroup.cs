using System.Globalization;
using Dcp.Net;

namespace Dcp.Cluster.Processes;

/// <summary>
/// All processes in the group of a session's leader. The group has only ended when no process is left that could hold a
/// socket.
/// </summary>
internal static class ProcessGroup
{
    /// <summary>A process of the group is still running. Zombies do not count, because they may stay forever.</summary>
    internal static bool IsAlive(int groupId) => FindMembers(groupId).Any();

    /// <summary>The leader is still running, even if it has not created its group yet.</summary>
    internal static bool IsLeaderAlive(int groupId) => ProcessStat.Read(groupId) is { IsAlive: true };

    /// <summary>The process's real user is root.</summary>
    internal static bool IsRoot(int pid) =>
        File.ReadLines($"/proc/{pid}/status").Any(line => line.StartsWith("Uid:\t0\t", StringComparison.Ordinal));

    /// <summary>The state of every thread of the group, one letter each (proc_pid_stat(5)).</summary>
    internal static string GetThreadStates(int groupId) =>
        string.Concat(FindMembers(groupId).SelectMany(ReadThreads).Select(thread => thread.State));

    /// <summary>The processes that have started a session of their own, as a daemon does.</summary>
    internal static IEnumerable<int> FindSessionLeaders() =>
        ListPids().Where(pid => ProcessStat.Read(pid)?.SessionId == pid);

    private static IEnumerable<int> FindMembers(int groupId) =>
        ListPids().Where(pid => ProcessStat.Read(pid) is { IsAlive: true } stat && stat.GroupId == groupId);

    private static IEnumerable<int> ListPids() =>
        Directory
            .EnumerateDirectories("/proc")
            .Select(path => int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid => pid > 0);

    private static IEnumerable<ProcessStat> ReadThreads(int pid)
    {
        try
        {
            return Directory.GetDirectories($"/proc/{pid}/task").Select(ProcessStat.Read).OfType<ProcessStat>();
        }
        catch (IOException)
        {
            return [];
        }
    }
}
