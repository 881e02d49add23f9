namespace Dcp.Cluster.Provisioning;

/// <summary>Files that are written together or not at all. If a later step fails, the old ones are restored.</summary>
internal sealed class ClusterFiles
{
    internal const UnixFileMode OwnerOnly = UnixFileMode.UserRead | UnixFileMode.UserWrite;
    internal const UnixFileMode WorldReadable = OwnerOnly | UnixFileMode.GroupRead | UnixFileMode.OtherRead;

    private readonly List<(string Path, OldFile? Before)> _undoLog = [];

    private readonly HashSet<string> _changedPaths = [];

    private sealed record OldFile(byte[] Content, UnixFileMode Mode, FileOwner Owner, DateTime WrittenAt);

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
        _undoLog.Add((path, oldFile));
        _changedPaths.Add(path);
    }

    /// <summary>Removes a file, if it exists.</summary>
    internal void Remove(string path)
    {
        if (ReadOldFile(path) is not { } oldFile)
            return;
        _undoLog.Add((path, oldFile));
        File.Delete(path);
    }

    internal void Rollback()
    {
        foreach (var (path, oldFile) in _undoLog.AsEnumerable().Reverse())
        {
            if (oldFile is null)
                File.Delete(path);
            else
                WriteAtomically(path, oldFile.Content, oldFile.Mode, oldFile.Owner, oldFile.WrittenAt);
        }

        _undoLog.Clear();
        _changedPaths.Clear();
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
            using (FileStream file = new(tempPath, options))
            {
                file.Write(content);
                file.Flush(flushToDisk: true);
            }

            owner?.Apply(tempPath);
            SetMode(tempPath, mode);
            if (writtenAt is { } time)
                File.SetLastWriteTimeUtc(tempPath, time);
            File.Move(tempPath, path, overwrite: true);
        }
        catch
        {
            File.Delete(tempPath);
            throw;
        }
    }

    private static OldFile? ReadOldFile(string path) =>
        File.Exists(path)
            ? new OldFile(File.ReadAllBytes(path), GetMode(path), FileOwner.Of(path), File.GetLastWriteTimeUtc(path))
            : null;
}
