using System.Globalization;

namespace Dcp.Cluster.Processes;

/// <summary>
/// All processes in the group of a session's leader. The group has only ended when no process is left that could hold a
/// socket.
/// </summary>
internal static class ProcessGroup
{
    /// <summary>A process of the group is still running. Zombies do not count, because they may stay forever.</summary>
    internal static bool IsAlive(int group) => FindMemberPaths(group).Any();

    /// <summary>The process itself is still running, even if it has not started its group yet.</summary>
    internal static bool HasLeader(int group) => ReadStatFields($"/proc/{group}") is [not ("Z" or "X"), ..];

    /// <summary>The process's real user is root.</summary>
    internal static bool IsRoot(int procPath) =>
        File.ReadLines($"/proc/{procPath}/status").Any(line => line.StartsWith("Uid:\t0\t", StringComparison.Ordinal));

    /// <summary>The state of every thread of the group, one letter each (proc_pid_stat(5)).</summary>
    internal static string GetThreadStates(int group) =>
        string.Concat(FindMemberPaths(group).SelectMany(ReadThreadStates));

    private static IEnumerable<string> FindMemberPaths(int group)
    {
        var groupId = group.ToString(CultureInfo.InvariantCulture);
        return Directory
            .EnumerateDirectories("/proc")
            .Where(path => char.IsAsciiDigit(Path.GetFileName(path)[0]))
            .Where(path => IsMember(path, groupId));
    }

    private static IEnumerable<string> ReadThreadStates(string procPath)
    {
        try
        {
            return [.. Directory.GetDirectories($"{procPath}/task").Select(thread => ReadStatFields(thread)?[0] ?? "")];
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

    private static bool IsMember(string procPath, string group) =>
        ReadStatFields(procPath) is { } fields && fields[2] == group && fields[0] is not ("Z" or "X");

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
