using System.Runtime.InteropServices;
using Dcp.Net;

namespace Dcp.Cluster.Provisioning;

/// <summary>Tells, without writing, whether a file could be written. Tests override it to make a disk fail.</summary>
internal class Disk
{
    internal static Disk Local { get; } = new();

    /// <exception cref="IOException">The file or its directory is read-only.</exception>
    internal virtual void RequireWritable(string path)
    {
        var directory = Path.GetDirectoryName(path)!;
        while (!Directory.Exists(directory))
            directory = Path.GetDirectoryName(directory)!;
        if (!NativeFile.IsWritable(directory) || (File.Exists(path) && !NativeFile.IsWritable(path)))
            throw new IOException($"cannot write {path}: {Marshal.GetLastPInvokeErrorMessage()}");
    }
}
