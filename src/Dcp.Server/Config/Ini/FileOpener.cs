namespace Dcp.Server.Config.Ini;

/// <summary>Opens files for reading, with a time limit. For a pipe, .NET would wait without end for a writer.</summary>
internal static class FileOpener
{
    private const int NonBlocking = 0x800;
    private const int SetFlagsCommand = 4;

    /// <summary>Null if nothing was written to a pipe within the limit.</summary>
    /// <exception cref="IOException">The file cannot be opened, as with <see cref="FileStream"/>.</exception>
    internal static FileStream? Open(string path, TimeSpan timeout)
    {
        var handle = NativeFile.Open(path, NonBlocking | NativeFile.CloseOnExec, 0);
        if (handle.IsInvalid)
            return new FileStream(
                path,
                FileMode.Open,
                FileAccess.Read,
                FileShare.ReadWrite | FileShare.Delete,
                bufferSize: 0
            );
        var descriptor = (int)handle.DangerousGetHandle();
        if (!NativeFile.Wait(descriptor, NativeFile.Readable, (int)timeout.TotalMilliseconds))
        {
            handle.Dispose();
            return null;
        }

        _ = NativeFile.Fcntl(descriptor, SetFlagsCommand, 0);
        return new FileStream(handle, FileAccess.Read, bufferSize: 0);
    }
}
