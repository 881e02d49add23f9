using Dcp.Cluster;
using Dcp.Cluster.Tools;

namespace Dcp.Lab;

/// <summary>
/// Removes a lab in any state. Its processes are found by their marker, its namespaces and mounts disappear with them,
/// and all its files are in one directory.
/// </summary>
internal static class LabCleaner
{
    private static readonly TimeSpan s_limit = TimeSpan.FromSeconds(20);
    private static readonly TimeSpan s_poll = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the number of processes that were terminated.</summary>
    /// <exception cref="ClusterException">Something could not be removed; the message names it.</exception>
    internal static async Task<int> CleanAsync(LabDirectory lab, TimeProvider clock)
    {
        HashSet<int> ended = [];
        for (
            var began = clock.GetTimestamp();
            LabProcesses.OfLab(lab) is { Count: > 0 } rest;
            await Task.Delay(s_poll, clock)
        )
        {
            if (clock.GetElapsedTime(began) > s_limit)
                throw new ClusterException($"cannot kill these lab processes: {string.Join(' ', rest)}");
            foreach (var pid in rest)
            {
                ProcessSignal.Send(pid, ProcessSignal.Kill);
                ended.Add(pid);
            }
        }

        for (var began = clock.GetTimestamp(); lab.Exists; await Task.Delay(s_poll, clock))
        {
            try
            {
                Directory.Delete(lab.Root, recursive: true);
            }
            catch (Exception e)
                when (e is IOException or UnauthorizedAccessException && clock.GetElapsedTime(began) < s_limit)
            {
                // A namespace that is being torn down may still have mounts here.
            }
        }

        // The parent directory stays, even if it is empty: another lab may be about to create its own there.
        return ended.Count;
    }

    /// <summary>Lists a lab's remaining processes, files and networks; empty after <see cref="CleanAsync"/>.</summary>
    internal static IReadOnlyList<string> Leftovers(LabDirectory lab) =>
        [
            .. LabProcesses
                .OfLab(lab)
                .Select(pid => $"process {pid}: {string.Join(' ', LabProcesses.CommandLine(pid))}"),
            .. File.ReadLines("/proc/self/mountinfo")
                .Where(line => line.Contains($" {lab.Root}/", StringComparison.Ordinal))
                .Select(line => $"mount {line}"),
            .. lab.Exists ? [$"directory {lab.Root}"] : Array.Empty<string>(),
        ];
}
