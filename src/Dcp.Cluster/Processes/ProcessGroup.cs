using System.Globalization;

namespace Dcp.Cluster.Processes;

/// <summary>
/// All processes in the group of a session's leader. The group has only ended when no process is left that could hold a
/// socket.
/// </summary>
internal static class ProcessGroup
{
    /// <summary>A process of the group is still running. Zombies do not count, because they may stay forever.</summary>
    internal static bool IsAlive(int groupId) => FindMemberPaths(groupId).Any();

    /// <summary>The leader is still running, even if it has not created its group yet.</summary>
    internal static bool IsLeaderAlive(int groupId) => ReadStatFields($"/proc/{groupId}") is [not ("Z" or "X"), ..];

    /// <summary>The process's real user is root.</summary>
    internal static bool IsRoot(int pid) =>
        File.ReadLines($"/proc/{pid}/status").Any(line => line.StartsWith("Uid:\t0\t", StringComparison.Ordinal));

    /// <summary>The state of every thread of the group, one letter each (proc_pid_stat(5)).</summary>
    internal static string GetThreadStates(int groupId) =>
        string.Concat(FindMemberPaths(groupId).SelectMany(ReadThreadStates));

    private static IEnumerable<string> FindMemberPaths(int group)
    {
        var groupIdText = group.ToString(CultureInfo.InvariantCulture);
        return Directory
            .EnumerateDirectories("/proc")
            .Where(path => char.IsAsciiDigit(Path.GetFileName(path)[0]))
            .Where(path => IsMember(path, groupIdText));
    }

    private static IEnumerable<string> ReadThreadStates(string procPath)
    {
        try
        {
            return
            [
                .. Directory
                    .GetDirectories($"{procPath}/task")
                    .Select(threadPath => ReadStatFields(threadPath)?[0] ?? ""),
            ];
        }
        catch (IOException)
        {
            return [];
        }
    }

    /// <summary>The processes that have started a session of their own, as a daemon does.</summary>
    internal static IEnumerable<int> FindSessionLeaders() =>
        Directory
            .EnumerateDirectories("/proc")
            .Select(path => int.TryParse(Path.GetFileName(path), CultureInfo.InvariantCulture, out var pid) ? pid : 0)
            .Where(pid =>
                pid > 0
                && ReadStatFields($"/proc/{pid}") is { } fields
                && fields[3] == fields[2]
                && EqualsNumber(fields[3], pid)
            );

    private static bool EqualsNumber(string text, int number) => text == number.ToString(CultureInfo.InvariantCulture);

    private static bool IsMember(string procPath, string groupIdText) =>
        ReadStatFields(procPath) is { } fields && fields[2] == groupIdText && fields[0] is not ("Z" or "X");

    /// <summary>
    /// The fields after the name in parentheses, which may contain anything: state, parent, group, session. Null if the
    /// process has ended.
    /// </summary>
    private static string[]? ReadStatFields(string procPath)
    {
        try
        {
            var stat = File.ReadAllText($"{procPath}/stat");
            return stat[(stat.LastIndexOf(')') + 2)..].Split(' ', 5);
        }
        catch (IOException)
        {
            return null;
        }
    }
}
