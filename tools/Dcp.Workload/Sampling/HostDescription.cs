using System.Globalization;

namespace Dcp.Workload.Sampling;

/// <summary>Describes the machine's cores, CPU model, memory and kernel. The host name is omitted.</summary>
internal static class HostDescription
{
    public static string Read()
    {
        List<string> parts = [$"{Environment.ProcessorCount} cores"];
        if (ReadField("/proc/cpuinfo", "model name") is { } model)
            parts.Add(model);
        if (
            ReadField("/proc/meminfo", "MemTotal") is { } memory
            && long.TryParse(memory.Split(' ')[0], NumberStyles.None, CultureInfo.InvariantCulture, out var kb)
        )
        {
            parts.Add($"{kb / (1024.0 * 1024):0} GB");
        }

        parts.Add($"Linux {Environment.OSVersion.Version.ToString(3)}");
        return string.Join(", ", parts);
    }

    private static string? ReadField(string file, string name) =>
        !File.Exists(file)
            ? null
            : File.ReadLines(file)
                .Where(line => line.StartsWith(name, StringComparison.Ordinal))
                .Select(line => line[(line.IndexOf(':', StringComparison.Ordinal) + 1)..].Trim())
                .FirstOrDefault();
}
