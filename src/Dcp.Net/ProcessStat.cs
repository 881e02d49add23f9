using System.Globalization;

namespace Dcp.Net;

/// <summary>Fields of proc_pid_stat(5), for a process or a thread.</summary>
/// <param name="Name">The program's name, of which the kernel keeps 15 characters.</param>
/// <param name="StartTime">Tells apart two processes that have had the same id.</param>
public sealed record ProcessStat(string Name, char State, int ParentId, int GroupId, int SessionId, string StartTime)
{
    /// <summary>False for a zombie. In many containers, no parent ever reaps it.</summary>
    public bool IsAlive => State is not ('Z' or 'X');

    /// <summary>SIGSTOP or a terminal has stopped it. A debugger uses another state.</summary>
    public bool IsStopped => State == 'T';

    /// <summary>Null if the process is gone, or hidden from this user.</summary>
    public static ProcessStat? Read(int pid) => Read($"/proc/{pid}");

    /// <inheritdoc cref="Read(int)"/>
    public static ProcessStat? Read(string directory)
    {
        var text = KernelFile.Read($"{directory}/stat");
        if (text.Length == 0)
            return null;

        // The name may contain spaces and parentheses.
        var nameEnd = text.LastIndexOf(')');
        var fields = text[(nameEnd + 2)..].Split(' ');
        return new ProcessStat(
            Name: text[(text.IndexOf('(') + 1)..nameEnd],
            State: fields[0][0],
            ParentId: int.Parse(fields[1], CultureInfo.InvariantCulture),
            GroupId: int.Parse(fields[2], CultureInfo.InvariantCulture),
            SessionId: int.Parse(fields[3], CultureInfo.InvariantCulture),
            StartTime: fields[19]
        );
    }
}
