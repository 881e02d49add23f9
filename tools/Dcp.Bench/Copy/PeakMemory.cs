using System.Globalization;

namespace Dcp.Bench.Copy;

/// <summary>Reads a process's peak resident memory from Linux (VmHWM and clear_refs in proc(5)).</summary>
internal static class PeakMemory
{
    /// <summary>Resets the peak.</summary>
    /// <returns>The current resident memory, in bytes.</returns>
    /// <exception cref="BenchException">The process has exited or belongs to another user.</exception>
    internal static long Reset(int pid)
    {
        try
        {
            File.WriteAllText($"/proc/{pid}/clear_refs", "5");
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            throw new BenchException($"could not reset the peak memory of process {pid}: {e.Message}");
        }

        return Read(pid, "VmRSS:");
    }

    /// <summary>In bytes.</summary>
    internal static long Read(int pid) => Read(pid, "VmHWM:");

    private static long Read(int pid, string fieldName)
    {
        try
        {
            // VmHWM:     12345 kB
            string line = File.ReadLines($"/proc/{pid}/status")
                .First(line => line.StartsWith(fieldName, StringComparison.Ordinal));
            return long.Parse(
                    line.Split(' ', '\t').First(word => word.Length > 0 && char.IsAsciiDigit(word[0])),
                    CultureInfo.InvariantCulture
                ) * 1024;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or InvalidOperationException)
        {
            throw new BenchException($"could not read the memory usage of process {pid}: {e.Message}");
        }
    }
}
