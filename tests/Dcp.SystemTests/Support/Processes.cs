using System.Globalization;

namespace Dcp.SystemTests.Support;

/// <summary>Other processes, by <c>/proc</c>.</summary>
internal static class Processes
{
    /// <summary>
    /// Returns the current children of a process. The kernel's per-thread <c>children</c> lists are unreliable: a child
    /// moves to another thread when the one that started it ends, and may be in neither list when they are read one
    /// after the other.
    /// </summary>
    public static int[] GetChildren(int pid) =>
        [
            .. Directory
                .EnumerateDirectories("/proc")
                .Select(directory =>
                    int.TryParse(
                        Path.GetFileName(directory),
                        NumberStyles.None,
                        CultureInfo.InvariantCulture,
                        out var candidatePid
                    )
                        ? candidatePid
                        : 0
                )
                .Where(candidatePid =>
                    candidatePid != 0 && ReadStatFields(candidatePid) is [_, var parentPid, ..] && parentPid == $"{pid}"
                ),
        ];

    /// <summary>The command line; empty if the process has ended.</summary>
    public static string GetCommandLine(int pid)
    {
        try
        {
            return File.ReadAllText($"/proc/{pid}/cmdline");
        }
        catch (IOException)
        {
            return "";
        }
    }

    /// <summary>The CPU time that all threads of the process have used, in steps of 10 ms.</summary>
    public static TimeSpan GetCpuTime(int pid)
    {
        using var process = System.Diagnostics.Process.GetProcessById(pid);
        return process.TotalProcessorTime;
    }

    /// <summary>Returns false once the process has exited, even if it is still a zombie.</summary>
    public static bool IsAlive(int pid) => ReadStatFields(pid) is [not ("Z" or "X"), ..];

    /// <summary>Waits for the end of a process that may not be a child of this one; a minute at the most.</summary>
    public static Task WaitForEndAsync(int pid) => Eventually.TrueAsync(() => !IsAlive(pid), () => $"process {pid}");

    /// <summary>
    /// The process's state, its parent and the fields after them; null if there is no such process. The name before
    /// them may contain any character.
    /// </summary>
    private static string[]? ReadStatFields(int pid)
    {
        try
        {
            var text = File.ReadAllText($"/proc/{pid}/stat");
            return text[(text.LastIndexOf(')') + 2)..].Split(' ');
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }
}
