namespace Dcp.Cluster.Provisioning;

/// <summary>Files that are written together or not at all. If a later step fails, the old ones are restored.</summary>
internal sealed class ClusterFiles
{
    private readonly List<(string Path, byte[]? Before, UnixFileMode Mode)> _written = [];

    private readonly HashSet<string> _changed = [];

    /// <summary>The paths of written files.</summary>
    internal IReadOnlySet<string> Changed => _changed;

    /// <summary>Writes a file, unless it already has this content.</summary>
    internal void Write(string path, byte[] content, UnixFileMode mode)
    {
        var before = File.Exists(path) ? File.ReadAllBytes(path) : null;
        if (before is not null && before.AsSpan().SequenceEqual(content))
            return;
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        _written.Add((path, before, before is null ? mode : GetMode(path)));
        WriteAtomically(path, content, mode);
        _changed.Add(path);
    }

    /// <summary>Removes a file, if it exists.</summary>
    internal void Remove(string path)
    {
        if (!File.Exists(path))
            return;
        _written.Add((path, File.ReadAllBytes(path), GetMode(path)));
        File.Delete(path);
    }

    internal void Rollback()
    {
        foreach (var (path, before, mode) in _written.AsEnumerable().Reverse())
        {
            if (before is null)
                File.Delete(path);
            else
                WriteAtomically(path, before, mode);
        }

        _written.Clear();
        _changed.Clear();
    }

    internal static UnixFileMode GetMode(string path) =>
        OperatingSystem.IsWindows() ? default : File.GetUnixFileMode(path);

    /// <summary>
    /// Replaces a file as a whole by a new one, which never has wider permissions than <paramref name="mode"/>.
    /// </summary>
    internal static void WriteAtomically(string path, byte[] content, UnixFileMode mode)
    {
        var tempPath = path + ".dcp-new";
        File.Delete(tempPath);
        FileStreamOptions options = new() { Mode = FileMode.CreateNew, Access = FileAccess.Write };
        if (!OperatingSystem.IsWindows())
            options.UnixCreateMode = mode;
        try
        {
            using (FileStream file = new(tempPath, options))
                file.Write(content);
            File.Move(tempPath, path, overwrite: true);
        }
        catch
        {
            File.Delete(tempPath);
            throw;
        }
    }
}
