using System.Runtime.InteropServices;

namespace Dcp.Bench.Cores;

/// <summary>Sets a thread's CPU affinity.</summary>
internal static unsafe partial class Affinity
{
    /// <summary>Pins the calling thread to a processor.</summary>
    /// <exception cref="BenchException">The system rejected the request.</exception>
    public static void Pin(int processor)
    {
        const int Words = 16;
        var mask = stackalloc ulong[Words];
        new Span<ulong>(mask, Words).Clear();
        mask[processor / 64] = 1UL << (processor % 64);
        if (SetAffinity(0, Words * sizeof(ulong), mask) != 0)
            throw new BenchException($"could not pin a thread to processor {processor}");
    }

    [LibraryImport("libc", EntryPoint = "sched_setaffinity")]
    private static partial int SetAffinity(int pid, nuint size, ulong* mask);
}
