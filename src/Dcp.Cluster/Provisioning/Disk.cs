using System.Runtime.InteropServices;

namespace Dcp.Cluster.Provisioning;

/// <summary>Tells, without writing, whether a file could be written. Tests override it to make a disk fail.</summary>
internal partial class Disk
{
    private const int WriteAccess = 2;

    internal static Disk Local { get; } = new();

    /// <exception cref="IOException">The file or its directory is read-only.</exception>
    internal virtual void RequireWritable(string path)
    {
        var directory = Path.GetDirectoryName(path)!;
        while (!Directory.Exists(directory))
            directory = Path.GetDirectoryName(directory)!;
        if (Access(directory, WriteAccess) != 0 || (File.Exists(path) && Access(path, WriteAccess) != 0))
            throw new IOException($"cannot write {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }

    [LibraryImport("libc", EntryPoint = "access", SetLastError = true, StringMarshalling = StringMarshalling.Utf8)]
    [DefaultDllImportSearchPaths(DllImportSearchPath.SafeDirectories)]
    private static partial int Access(string path, int mode);
}
