using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net;

/// <summary>The process's limit of open files. Each connection uses one.</summary>
public static unsafe class FileLimit
{
    private const int MaxReservedDescriptors = 64;

    /// <summary>
    /// Raises the soft limit to the hard one, which needs no privilege, and returns the result. Most shells start
    /// programs with 1,024. If a sandbox refuses, the limit stays as it is.
    /// </summary>
    public static long Raise()
    {
        var limit = Read();
        limit.Soft = limit.Hard;
        _ = Libc.SetLimit(Libc.LimitOpenFiles, &limit);
        return GetCurrent();
    }

    /// <summary>The present limit.</summary>
    public static long GetCurrent() => ToInt64(Read().Soft);

    /// <summary>Clients have used up their share of the open files.</summary>
    public static bool IsExhausted() => !HasFreeBelow(GetClientCeiling());

    /// <summary>Limit of simultaneous clients that need two descriptors each.</summary>
    public static int GetMaxDescriptorPairs() => Math.Max(1, (GetClientCeiling() - MaxReservedDescriptors) / 2);

    /// <summary>
    /// The lowest descriptor number that clients must not use. Those from there to the limit are kept for connections
    /// to the database, files, and the runtime, which ends the process if it cannot open a file that it needs.
    /// </summary>
    /// <param name="usesReserve">Half of the reserve may be used too.</param>
    internal static int GetClientCeiling(bool usesReserve = false)
    {
        var total = (int)Math.Min(Read().Soft, int.MaxValue);
        var reserved = Math.Min(MaxReservedDescriptors, total / 4);
        return total - (usesReserve ? reserved / 2 : reserved);
    }

    /// <summary>
    /// The next descriptor would be below <paramref name="ceiling"/>. The kernel always uses the lowest free one.
    /// </summary>
    internal static bool HasFreeBelow(int ceiling)
    {
        var nextDescriptor = Libc.EventFd(0, Libc.EventFdCloseOnExec);
        if (nextDescriptor < 0)
            return false;
        _ = Libc.Close(nextDescriptor);
        return nextDescriptor < ceiling;
    }

    private static Libc.ResourceLimit Read()
    {
        Libc.ResourceLimit limit;
        if (Libc.GetLimit(Libc.LimitOpenFiles, &limit) != 0)
            throw new IOException($"getrlimit(RLIMIT_NOFILE): {Marshal.GetLastPInvokeErrorMessage()}");
        return limit;
    }

    private static long ToInt64(ulong limit) => limit > long.MaxValue ? long.MaxValue : (long)limit;
}
