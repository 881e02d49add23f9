using System.Globalization;
using Dcp.Cluster;
using Dcp.Cluster.Tools;

namespace Dcp.Lab;

/// <summary>
/// A set of namespaces whose first process (init) is recorded in a file. The namespaces have no name in the file
/// system, so they disappear with their last process.
/// </summary>
internal sealed class LabNamespace(LabDirectory lab, string name)
{
    /// <summary>Runs a command in temporary namespaces.</summary>
    internal static readonly string[] Unshare =
    [
        "unshare",
        "--mount",
        "--net",
        "--pid",
        "--uts",
        "--ipc",
        "--fork",
        "--kill-child",
    ];

    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(5);
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(10);

    private string PidFile => $"{lab.HostDirectory(name)}/init.pid";

    internal string Log => $"{lab.HostDirectory(name)}/boot.log";

    /// <summary>The process ID of init as seen from this machine; null if it is not running.</summary>
    internal int? Init
    {
        get
        {
            if (!File.Exists(PidFile))
                return null;
            var words = File.ReadAllText(PidFile).Split(' ');
            return
                words.Length == 2
                && int.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var pid)
                && LabProcesses.StartOf(pid) == words[1]
                ? pid
                : null;
        }
    }

    /// <summary>
    /// Starts <c>unshare … --fork COMMAND</c>; the child, which is in the new namespaces, is the init.
    /// </summary>
    internal async Task<int> StartAsync(IReadOnlyList<string> command)
    {
        Directory.CreateDirectory(lab.HostDirectory(name));
        var parent = await LabProcesses.StartAsync(lab, Log, command);
        for (var began = TimeProvider.System.GetTimestamp(); TimeProvider.System.GetElapsedTime(began) < s_limit; )
        {
            if (LabProcesses.ChildOf(parent) is { } init && LabProcesses.StartOf(init) is { } start)
            {
                await File.WriteAllTextAsync(PidFile, $"{init} {start}");
                return init;
            }

            if (LabProcesses.StartOf(parent) is null)
                break;
            await Task.Delay(s_poll);
        }

        throw new ClusterException(
            $"cannot create namespaces for {name}: {string.Join(' ', File.ReadLines(Log).TakeLast(2))}"
        );
    }

    /// <summary>Kills init, and with it all processes in its namespace. Returns when none is left.</summary>
    internal async Task KillAsync()
    {
        if (Init is not { } init)
            return;
        ProcessSignal.Send(init, ProcessSignal.Kill);
        for (var began = TimeProvider.System.GetTimestamp(); Init is not null; await Task.Delay(s_poll))
        {
            if (TimeProvider.System.GetElapsedTime(began) > s_limit)
                throw new ClusterException($"cannot kill {name}");
        }
    }
}
