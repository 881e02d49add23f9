using System.Runtime.InteropServices;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Server.Config.Ini;

/// <summary>Opens files for reading, with a time limit. For a pipe, .NET would wait without end for a writer.</summary>
internal static partial class FileOpener
{
    private const int NonBlocking = 0x800;
    private const int CloseOnExec = 0x80000;
    private const int SetFlags = 4;
    private const short Readable = 1;

    /// <summary>Null if nothing was written to a pipe within the limit.</summary>
    /// <exception cref="IOException">The file cannot be opened, as with <see cref="FileStream"/>.</exception>
    internal static FileStream? Open(string path, TimeSpan timeout)
    {
        SafeFileHandle handle = new(OpenFile(path, NonBlocking | CloseOnExec, 0), ownsHandle: true);
        if (handle.IsInvalid)
            return new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete,
                bufferSize: 0
            );
        PollEntry entry = new() { Descriptor = (int)handle.DangerousGetHandle(), Events = Readable };
        if (Poll(ref entry, 1, (int)timeout.TotalMilliseconds) == 0)
        {
            handle.Dispose();
            return null;
        }

        _ = Control(entry.Descriptor, SetFlags, 0);
        return new FileStream(handle, FileAccess.Read, bufferSize: 0);
    }

    [LibraryImport("libc", EntryPoint = "open", StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int OpenFile(string path, int flags, int mode);

    [LibraryImport("libc", EntryPoint = "poll")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Poll(ref PollEntry entries, nuint count, int milliseconds);

    [LibraryImport("libc", EntryPoint = "fcntl")]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Control(int descriptor, int command, int value);

    /// <summary><c>struct pollfd</c>.</summary>
    [StructLayout(LayoutKind.Sequential)]
    private struct PollEntry
    {
        internal int Descriptor;
        internal short Events;
        internal short ReturnedEvents;
    }
}
