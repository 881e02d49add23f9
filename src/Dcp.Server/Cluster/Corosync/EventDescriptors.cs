using System.Runtime.InteropServices;

namespace Dcp.Server.Cluster.Corosync;

/// <summary>Functions to wait for several descriptors, and to wake the waiting thread.</summary>
internal static unsafe partial class EventDescriptors
{
    internal const short Readable = 1;

    private const int NonBlockingCloseOnExec = 0x800 | 0x80000;

    [StructLayout(LayoutKind.Sequential)]
    internal struct EventPollFd
    {
        internal int Descriptor;
        internal short Events;
        internal short ReturnedEvents;
    }

    internal static int CreateEvent() => EventFd(0, NonBlockingCloseOnExec);

    internal static void Signal(int descriptor)
    {
        ulong one = 1;
        _ = Write(descriptor, &one, sizeof(ulong));
    }

    internal static void Reset(int descriptor)
    {
        ulong count;
        _ = Read(descriptor, &count, sizeof(ulong));
    }

    [LibraryImport("libc", EntryPoint = "poll")]
    internal static partial int Poll(EventPollFd* entries, nuint count, int timeoutMs);

    [LibraryImport("libc", EntryPoint = "eventfd")]
    private static partial int EventFd(uint initial, int flags);

    [LibraryImport("libc", EntryPoint = "write")]
    private static partial nint Write(int descriptor, void* buffer, nuint count);

    [LibraryImport("libc", EntryPoint = "read")]
    private static partial nint Read(int descriptor, void* buffer, nuint count);
}
