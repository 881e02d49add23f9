using System.Globalization;
using System.Text;
using Dcp.Cluster.Processes;
using Dcp.Net;

namespace Dcp.Lab;

/// <summary>Inspects processes through /proc, and starts and terminates a lab's processes.</summary>
internal static class LabProcesses
{
    /// <summary>Starts a command in its own session with the lab's marker, and returns its process ID.</summary>
    internal static async Task<int> StartAsync(LabDirectory lab, string logFile, IReadOnlyList<string> command)
    {
        List<string> words =
        [
            "sh",
            "-c",
            "setsid \"$@\" </dev/null >>\"$0\" 2>&1 & echo $!",
            logFile,
            "env",
            $"{LabDirectory.MarkerVariable}={lab.Name}",
            .. command,
        ];
        return int.Parse((await ExternalTool.GetOutputAsync(words)).Trim(), CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Start time of a process in the kernel's ticks; together with the process ID it identifies a process uniquely.
    /// Null if there is none.
    /// </summary>
    internal static string? GetStartTime(int pid) =>
        ProcessStat.Read(pid) is { IsAlive: true } stat ? stat.StartTime : null;

    /// <summary>The process was stopped by a signal, and does nothing until it is resumed.</summary>
    internal static bool IsFrozen(int pid) => ProcessStat.Read(pid) is { IsStopped: true };

    internal static int? GetFirstChildPid(int pid)
    {
        try
        {
            var children = File.ReadAllText($"/proc/{pid}/task/{pid}/children")
                .Split(' ', StringSplitOptions.RemoveEmptyEntries);
            return children.Length > 0 ? int.Parse(children[0], CultureInfo.InvariantCulture) : null;
        }
        catch (IOException)
        {
            return null;
        }
    }

    /// <summary>All processes in the pid namespace of <paramref name="initPid"/>, itself included.</summary>
    internal static IReadOnlyList<int> FindInNamespace(int initPid)
    {
        var pidNamespace = GetPidNamespace(initPid);
        return pidNamespace is null ? [] : [.. ListAllPids().Where(pid => GetPidNamespace(pid) == pidNamespace)];
    }

    /// <summary>All processes with the lab's marker, except this process and its ancestors.</summary>
    internal static IReadOnlyList<int> FindInLab(LabDirectory lab)
    {
        HashSet<int> ancestors = [];
        for (int? pid = Environment.ProcessId; pid is > 1; pid = GetParentPid(pid.Value))
            ancestors.Add(pid.Value);
        var marker = Encoding.UTF8.GetBytes($"{LabDirectory.MarkerVariable}={lab.Name}\0");
        return
        [
            .. ListAllPids()
                .Where(pid =>
                    !ancestors.Contains(pid) && GetStartTime(pid) is not null && HasMarker(ReadEnvironment(pid), marker)
                ),
        ];
    }

    internal static IReadOnlyList<string> ReadCommandLine(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline").Split('\0');
        }
        catch (IOException)
        {
            return [];
        }
    }

    private static IEnumerable<int> ListAllPids() =>
        Directory
            .GetDirectories("/proc")
            .Select(Path.GetFileName)
            .Where(name => name is { Length: > 0 } && char.IsAsciiDigit(name[0]))
            .Select(name => int.Parse(name!, CultureInfo.InvariantCulture));

    private static string? GetPidNamespace(int pid)
    {
        try
        {
            return new FileInfo($"/proc/{pid}/ns/pid").LinkTarget;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    internal static int? GetParentPid(int pid) => ProcessStat.Read(pid)?.ParentId;

    private static bool HasMarker(byte[] environment, byte[] marker)
    {
        var index = environment.AsSpan().IndexOf(marker);
        return index == 0 || (index > 0 && environment[index - 1] == 0);
    }

    private static byte[] ReadEnvironment(int pid)
    {
        try
        {
            return File.ReadAllBytes($"/proc/{pid}/environ");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return [];
        }
    }
}
