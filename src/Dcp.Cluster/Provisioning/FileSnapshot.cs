namespace Dcp.Cluster.Provisioning;

/// <summary>A file's content and attributes, from which a change can be undone.</summary>
internal sealed record FileSnapshot(byte[] Content, UnixFileMode Mode, FileOwner Owner, DateTime WrittenAt)
{
    internal static FileSnapshot Read(FileStream file)
    {
        using MemoryStream content = new();
        file.CopyTo(content);
        var handle = file.SafeFileHandle;
        return new FileSnapshot(
            content.ToArray(),
            ClusterFiles.GetMode(handle),
            FileOwner.Of(handle),
            File.GetLastWriteTimeUtc(handle)
        );
    }

    /// <param name="snapshot">Null if there was no file.</param>
    internal static void Restore(string path, FileSnapshot? snapshot)
    {
        if (snapshot is null)
            File.Delete(path);
        else
            ClusterFiles.WriteAtomically(path, snapshot.Content, snapshot.Mode, snapshot.Owner, snapshot.WrittenAt);
    }
}
