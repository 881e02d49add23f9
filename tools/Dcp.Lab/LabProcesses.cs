using System.Globalization;
using System.Text;
using Dcp.Cluster.Tools;

namespace Dcp.Lab;

/// <summary>Inspects processes through /proc, and starts and terminates a lab's processes.</summary>
internal static class LabProcesses
{
    /// <summary>Starts a command in its own session with the lab's marker, and returns its process ID.</summary>
    internal static async Task<int> StartAsync(LabDirectory lab, string log, IReadOnlyList<string> command)
    {
        List<string> words =
        [
            "sh",
            "-c",
            "setsid \"$@\" </dev/null >>\"$0\" 2>&1 & echo $!",
            log,
            "env",
            $"{LabDirectory.Marker}={lab.Name}",
            .. command,
        ];
        return int.Parse((await Tool.OutputAsync(words)).Trim(), CultureInfo.InvariantCulture);
    }

    /// <summary>
    /// Start time of a process in the kernel's ticks; together with the process ID it identifies a process uniquely.
    /// Null if there is none.
    /// </summary>
    internal static string? StartOf(int pid) =>
        // A zombie counts as gone.
        StatOf(pid) is [not ("Z" or "X"), ..] stat
            ? stat[19]
            : null;

    /// <summary>The process was stopped by a signal, and does nothing until it is resumed.</summary>
    internal static bool IsFrozen(int pid) => StatOf(pid) is ["T", ..];

    internal static int? ChildOf(int pid)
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

    /// <summary>All processes in the pid namespace of <paramref name="init"/>, itself included.</summary>
    internal static IReadOnlyList<int> InNamespaceOf(int init)
    {
        var wanted = NamespaceOf(init);
        return wanted is null ? [] : [.. All().Where(pid => NamespaceOf(pid) == wanted)];
    }

    /// <summary>All processes with the lab's marker, except this process and its ancestors.</summary>
    internal static IReadOnlyList<int> OfLab(LabDirectory lab)
    {
        HashSet<int> own = [];
        for (int? pid = Environment.ProcessId; pid is > 1; pid = ParentOf(pid.Value))
            own.Add(pid.Value);
        var mark = Encoding.UTF8.GetBytes($"{LabDirectory.Marker}={lab.Name}\0");
        return [.. All().Where(pid => !own.Contains(pid) && StartOf(pid) is not null && Holds(Environ(pid), mark))];
    }

    internal static IReadOnlyList<string> CommandLine(int pid)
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

    private static IEnumerable<int> All() =>
        Directory
            .GetDirectories("/proc")
            .Select(Path.GetFileName)
            .Where(name => name is { Length: > 0 } && char.IsAsciiDigit(name[0]))
            .Select(name => int.Parse(name!, CultureInfo.InvariantCulture));

    private static string? NamespaceOf(int pid)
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

    internal static int? ParentOf(int pid) =>
        StatOf(pid) is [_, var parent, ..] ? int.Parse(parent, CultureInfo.InvariantCulture) : null;

    /// <summary>The process's stat fields, starting at its state; null if there is no such process.</summary>
    private static string[]? StatOf(int pid)
    {
        try
        {
            var stat = File.ReadAllText($"/proc/{pid}/stat");
            return stat[(stat.LastIndexOf(')') + 2)..].Split(' ');
        }
        catch (IOException)
        {
            return null;
        }
    }

    private static bool Holds(byte[] environment, byte[] mark)
    {
        var at = environment.AsSpan().IndexOf(mark);
        return at == 0 || (at > 0 && environment[at - 1] == 0);
    }

    private static byte[] Environ(int pid)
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
