using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Net;

/// <summary>The C library's file functions, for flags and time limits that .NET does not offer.</summary>
public static partial class NativeFile
{
    public const int CloseOnExec = 0x80000;
    public const int NonBlocking = 0x800;
    public const short Readable = 1;
    public const short Writable = 4;

    private const int WriteAccess = 2;

    /// <summary>The handle is invalid after an error, whose number is the last P/Invoke error.</summary>
    public static SafeFileHandle Open(string path, int flags, int mode) =>
        // open returns 32 bits, so an import that returns a handle would not always see -1.
        new(OpenDescriptor(path, flags, mode), ownsHandle: true);

    /// <summary>If not, the last P/Invoke error has the reason.</summary>
    public static bool IsWritable(string path) => Access(path, WriteAccess) == 0;

    /// <summary>Waits for one of the events. False if the time is over; -1 is no limit.</summary>
    public static bool Wait(int descriptor, short events, int timeoutMs)
    {
        PollEntry entry = new(descriptor, events, ReturnedEvents: 0);
        return Poll(ref entry, 1, timeoutMs) != 0;
    }

    /// <summary>
    /// The path without symbolic links; null after an error. .NET would resolve a link's <c>..</c> as text, which is
    /// wrong in a linked directory.
    /// </summary>
    public static string? FindRealPath(string path) => RealPath(path, buffer: 0);

    /// <summary>Returns the number of bytes written, or -1 with the last P/Invoke error.</summary>
    public static nint Write(SafeFileHandle file, ReadOnlySpan<byte> bytes, nint count) =>
        WriteBytes(file, bytes, count);

    public static int Fcntl(int descriptor, int command, int value) => Control(descriptor, command, value);

    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    [LibraryImport("libc", EntryPoint = "realpath", StringMarshalling = StringMarshalling.Utf8)]
    private static partial string? RealPath(string path, nint buffer);

    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    [LibraryImport("libc", EntryPoint = "open", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int OpenDescriptor(string path, int flags, int mode);

    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    [LibraryImport("libc", EntryPoint = "write", SetLastError = true)]
    private static partial nint WriteBytes(SafeFileHandle file, ReadOnlySpan<byte> bytes, nint count);

    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    [LibraryImport("libc", EntryPoint = "fcntl")]
    private static partial int Control(int descriptor, int command, int value);

    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    [LibraryImport("libc", EntryPoint = "poll")]
    private static partial int Poll(ref PollEntry entries, nuint count, int timeoutMs);

    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    [LibraryImport("libc", EntryPoint = "access", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    private static partial int Access(string path, int mode);

    /// <summary><c>struct pollfd</c>.</summary>
    private record struct PollEntry(int Descriptor, short Events, short ReturnedEvents);
}
