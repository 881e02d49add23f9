using System.ComponentModel;
using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Workload.Timing;

/// <summary>A timerfd. One thread waits for it, and any thread can move its expiry without waking that one.</summary>
internal sealed unsafe partial class TimerDescriptor : IDisposable
{
    private const int MonotonicClock = 1;
    private const int CloseOnExec = 0x80000;

    private readonly SafeFileHandle _handle = Create(MonotonicClock, CloseOnExec) is >= 0 and var descriptor
        ? new(descriptor, ownsHandle: true)
        : throw new Win32Exception();

    public void ExpireAfter(TimeSpan delay)
    {
        // Zero would stop the timer. The first two values of an itimerspec are its interval.
        var (seconds, ticks) = Math.DivRem(Math.Max(delay.Ticks, 1), TimeSpan.TicksPerSecond);
        var times = stackalloc long[] { 0, 0, seconds, ticks * TimeSpan.NanosecondsPerTick };
        if (SetTime(_handle, 0, times, null) < 0)
            throw new Win32Exception();
    }

    /// <summary>Blocks until the expiry or a signal.</summary>
    public void WaitForExpiry() => _ = Read(_handle, out _, sizeof(ulong));

    public void Dispose() => _handle.Dispose();

    [LibraryImport("libc", EntryPoint = "timerfd_create", SetLastError = true)]
    private static partial int Create(int clock, int flags);

    [LibraryImport("libc", EntryPoint = "timerfd_settime", SetLastError = true)]
    private static partial int SetTime(SafeFileHandle timer, int flags, long* times, long* oldTimes);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(SafeFileHandle timer, out ulong expiryCount, nuint size);
}
