using System.Runtime.InteropServices;
using Dcp.Workload.Sampling;

namespace Dcp.Bench;

/// <summary>The machine and runtime that a benchmark ran on.</summary>
/// <param name="Load">The load average at the start. Other work on the machine makes the results less reliable.</param>
internal sealed record BenchMachine(string System, string Kernel, string Cpu, int Cores, string Runtime, string Load)
{
    public static BenchMachine Read() =>
        new(
            RuntimeInformation.OSDescription,
            ReadFirstLine("/proc/sys/kernel/osrelease"),
            File.ReadLines("/proc/cpuinfo")
                .FirstOrDefault(line => line.StartsWith("model name", StringComparison.Ordinal))
                ?.Split(':', 2)[1]
                .Trim()
                ?? RuntimeInformation.ProcessArchitecture.ToString(),
            new ProcFiles().CountCores(),
            // A JIT build has dcp.dll next to the executable; a native build is a single file.
            RuntimeInformation.FrameworkDescription
                + (File.Exists(Path.Combine(AppContext.BaseDirectory, "dcp.dll")) ? ", JIT" : ", Native AOT"),
            ReadFirstLine("/proc/loadavg")
        );

    public override string ToString() => $"{System}, kernel {Kernel}, {Cores} cores, {Cpu}; {Runtime}; load {Load}";

    private static string ReadFirstLine(string file) => File.ReadLines(file).First();
}
