using Microsoft.Win32.SafeHandles;

namespace Dcp.Cluster.Provisioning;

/// <summary>Files that are written together or not at all. If a later step fails, the old ones are restored.</summary>
internal sealed class ClusterFiles
{
    internal const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    internal const UnixFileMode WorldReadable = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly List<Action> _undoLog = [];

    private readonly HashSet<string> _changedPaths = [];

    /// <summary>The paths of written files.</summary>
    internal IReadOnlySet<string> ChangedPaths => _changedPaths;

    /// <summary>Writes a file, unless it already has this content.</summary>
    internal void Write(string path, byte[] content, UnixFileMode mode, FileOwner? owner = null)
    {
        var oldFile = ReadOldFile(path);
        if (oldFile is not null && oldFile.Content.AsSpan().SequenceEqual(content))
            return;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        WriteAtomically(path, content, mode, owner);
        Track(path, () => FileSnapshot.Restore(path, oldFile));
    }

    /// <summary>Removes a file, if it exists.</summary>
    internal void Remove(string path)
    {
        if (ReadOldFile(path) is not { } oldFile)
            return;
        _undoLog.Add(() => FileSnapshot.Restore(path, oldFile));
        File.Delete(path);
    }

    /// <summary>Notes a change that the caller has made, and how to undo it.</summary>
    internal void Track(string path, Action undo)
    {
        _undoLog.Add(undo);
        _changedPaths.Add(path);
    }

    internal void Rollback()
    {
        foreach (var undo in _undoLog.AsEnumerable().Reverse())
            undo();
        _undoLog.Clear();
        _changedPaths.Clear();
    }

    internal static UnixFileMode GetMode(SafeFileHandle file) =>
        OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(file);

    internal static void SetMode(SafeFileHandle file, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows() && GetMode(file) != mode)
            File.SetUnixFileMode(file, mode);
    }

    internal static UnixFileMode GetMode(string path) =>
        OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(path);

    internal static void SetMode(string path, UnixFileMode mode)
    {
        if (!OperatingSystem.IsWindows() && GetMode(path) != mode)
            File.SetUnixFileMode(path, mode);
    }

    /// <summary>
    /// Replaces a file as a whole by a new one, which never has wider permissions than <paramref name="mode"/>. After a
    /// power loss, the file is the old or the new one.
    /// </summary>
    internal static void WriteAtomically(
        string path,
        byte[] content,
        UnixFileMode mode,
        FileOwner? owner = null,
        DateTime? writtenAt = null
    )
    {
        // The agent, the helper and a command may write the same file at once.
        var tempPath = $"{path}.dcp-new{Environment.ProcessId}";
        File.Delete(tempPath);
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = OwnerOnly;
        try
        {
            // These use the handle, because the directory's owner could replace the new file by a link.
            using (FileStream file = new(tempPath, options))
            {
                file.Write(content);
                file.Flush();
                owner?.Apply(file.SafeFileHandle);
                SetMode(file.SafeFileHandle, mode);
                if (writtenAt is { } time)
                    File.SetLastWriteTimeUtc(file.SafeFileHandle, time);
                file.Flush(flushToDisk: true);
            }

            File.Move(tempPath, path, overwrite: true);
        }
        catch
        {
            File.Delete(tempPath);
            throw;
        }

        // Otherwise a power loss could undo this rename, and keep a later one.
        using var directory = DirectoryHandle.Open(Path.GetDirectoryName(Path.GetFullPath(path))!)!;
        RandomAccess.FlushToDisk(directory.Handle);
    }

    private static FileSnapshot? ReadOldFile(string path)
    {
        using var file = File.Exists(path) ? File.OpenRead(path) : null;
        return file is null ? null : FileSnapshot.Read(file);
    }
}
