using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;
using Microsoft.Win32.SafeHandles;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// The directory with dcp's configuration. The nodes share the files in it that the configuration names. Files
/// elsewhere and symbolic links belong to one node, and are neither read nor written through this class.
/// </summary>
internal sealed class ConfigDirectory(string root, Disk disk)
{
    private const UnixFileMode GroupFileMode = ClusterFiles.OwnerOnly | UnixFileMode.GroupRead;

    internal static ConfigDirectory Default { get; } =
        new(Path.GetDirectoryName(ClusterBundle.PoolerConfigPath)!, Disk.Local);

    internal string Root => root;

    internal string MainFile => GetPath(ConfigSet.MainFile);

    /// <exception cref="ClusterInputException">The name leads out of the directory.</exception>
    internal string GetPath(string name) =>
        !name.Any(char.IsControl)
        && !name.EndsWith('/')
        && Path.GetFullPath(name, root) is var path
        && path == $"{root}/{name}"
            ? path
            : throw new ClusterInputException($"'{name}' is not a file in {root}");

    /// <summary>The name of a shared file; null if the file belongs to this node alone.</summary>
    internal string? GetSharedName(string path)
    {
        if (!Path.IsPathRooted(path))
            return null;
        var fullPath = Path.GetFullPath(path);
        if (!fullPath.StartsWith($"{root}/", StringComparison.Ordinal))
            return null;
        return FindLink(fullPath) is null ? fullPath[(root.Length + 1)..] : null;
    }

    /// <summary>The symbolic link that a path in this directory is, or leads through; null if there is none.</summary>
    internal string? FindLink(string path) =>
        ListPathAndParents(path).LastOrDefault(part => new FileInfo(part).LinkTarget is not null);

    /// <summary>Null if the file is missing, or belongs to this node alone.</summary>
    internal byte[]? ReadFile(string name) => FindLink(GetPath(name)) is null ? ReadSnapshot(name)?.Content : null;

    /// <summary>Checks that this node could take the set's files. Writes nothing.</summary>
    /// <exception cref="ClusterInputException">A name leads out of the directory, or through a link.</exception>
    /// <exception cref="IOException">A file that would change is read-only.</exception>
    internal void RequireWritable(ConfigSet set)
    {
        foreach (var (name, content) in set.Files)
        {
            if (FindLink(GetPath(name)) is { } link)
                throw new ClusterInputException(
                    $"cannot write {GetPath(name)}, because {link} is a symbolic link on this node; use a link on all "
                        + "nodes or on none"
                );
            if (ReadFile(name) is not { } current || !current.AsSpan().SequenceEqual(content))
                disk.RequireWritable(GetPath(name));
        }
    }

    /// <summary>The shared files. If they are too large for a set, the largest are left out.</summary>
    internal ConfigSet ReadSharedFiles(DcpConfig config)
    {
        Dictionary<string, byte[]> files = [];
        long size = 0;
        foreach (var name in ListShared(config).OrderBy(name => new FileInfo(GetPath(name)).Length))
        {
            if ((size += new FileInfo(GetPath(name)).Length) <= ConfigSet.MaxSize && ReadFile(name) is { } content)
                files[name] = content;
        }

        return new ConfigSet(files);
    }

    internal IEnumerable<string> ListShared(DcpConfig config) =>
        ListFiles(config).Where(File.Exists).Select(GetSharedName).OfType<string>().Distinct();

    /// <summary>The shared files that dcp finds by listing a directory.</summary>
    internal IEnumerable<string> ListDiscovered(DcpConfig config) =>
        ListFiles(config)
            .Except(ConfigFiles.All(config))
            .Concat(
                config
                    .Hba.Files.Where(Directory.Exists)
                    .SelectMany(rulesDirectory => Directory.GetFiles(rulesDirectory, "*.conf"))
            )
            .Select(GetSharedName)
            .OfType<string>()
            .Intersect(ListShared(config));

    /// <summary>The files that the configuration names, but the nodes do not share.</summary>
    internal IEnumerable<string> ListLocal(DcpConfig config) =>
        ListFiles(config).Where(path => File.Exists(path) && GetSharedName(path) is null);

    /// <summary>Writes a file that only root can change, and only root and dcp's account can read.</summary>
    internal void Write(ClusterFiles files, string name, byte[] content, PoolerAccount? account)
    {
        var oldFile = ReadSnapshot(name);
        if (oldFile is null || !oldFile.Content.AsSpan().SequenceEqual(content))
        {
            var (mode, owner) = account is null
                ? (ClusterFiles.OwnerOnly, (FileOwner?)null)
                : (GroupFileMode, new FileOwner(0, account.GroupId));
            Change(name, path => ClusterFiles.WriteAtomically(path, content, mode, owner));
            files.Track(GetPath(name), () => Change(name, path => FileSnapshot.Restore(path, oldFile)));
        }

        if (account is not null)
            GrantReadAccess(name, account);
    }

    internal void Remove(ClusterFiles files, string name)
    {
        var oldFile = ReadSnapshot(name);
        Change(name, File.Delete);
        files.Track(GetPath(name), () => Change(name, path => FileSnapshot.Restore(path, oldFile)));
    }

    /// <summary>Lets dcp's account read the files in this directory that the configuration names.</summary>
    internal void GrantReadAccess(DcpConfig config, PoolerAccount account)
    {
        foreach (var path in PoolerAccount.ListInputFiles(config).Where(File.Exists))
        {
            if (GetSharedName(path) is { } name)
                GrantReadAccess(name, account);
        }
    }

    private void GrantReadAccess(string name, PoolerAccount account)
    {
        // Leave files owned by dcp's account unchanged: another job of that account may renew them.
        using var file = OpenFile(name);
        if (file?.SafeFileHandle is not { } handle || FileOwner.Of(handle).UserId == account.UserId)
            return;
        Share(handle, GroupFileMode);
        using var parent = OpenParent(name, create: false, onOpened: directory =>
        {
            var mode = ClusterFiles.GetMode(directory.Handle);
            if (!mode.HasFlag(UnixFileMode.OtherRead | UnixFileMode.OtherExecute))
                Share(directory.Handle, mode | UnixFileMode.GroupRead | UnixFileMode.GroupExecute);
        });

        void Share(SafeFileHandle entry, UnixFileMode mode)
        {
            ClusterFiles.SetMode(entry, mode);
            (FileOwner.Of(entry) with { GroupId = account.GroupId }).Apply(entry);
        }
    }

    private FileSnapshot? ReadSnapshot(string name)
    {
        using var file = OpenFile(name);
        return file is null ? null : FileSnapshot.Read(file);
    }

    private FileStream? OpenFile(string name)
    {
        using var parent = OpenParent(name, create: false);
        return parent?.OpenFile(Path.GetFileName(name));
    }

    private void Change(string name, Action<string> change)
    {
        disk.RequireWritable(GetPath(name));
        using var parent = OpenParent(name, create: true) ?? throw new IOException($"cannot create {GetPath(name)}");
        parent.Change(Path.GetFileName(name), change);
    }

    /// <summary>Opens each directory from the root down to that of the file. Null if one is missing.</summary>
    private DirectoryHandle? OpenParent(string name, bool create, Action<DirectoryHandle>? onOpened = null)
    {
        var parts = GetPath(name)[(root.Length + 1)..].Split('/')[..^1];
        if (create)
            Directory.CreateDirectory(root);
        var directory = DirectoryHandle.Open(root);
        foreach (var part in parts)
        {
            using var parent = directory;
            if (parent is null)
                return null;
            onOpened?.Invoke(parent);
            directory = parent.OpenDirectory(part);
            if (directory is not null || !create)
                continue;
            parent.Change(part, path => Directory.CreateDirectory(path));
            directory = parent.OpenDirectory(part);
        }

        if (directory is not null)
            onOpened?.Invoke(directory);
        return directory;
    }

    /// <summary>The path and its parents below the root.</summary>
    private IEnumerable<string> ListPathAndParents(string path)
    {
        for (var part = path; part != root; part = Path.GetDirectoryName(part)!)
            yield return part;
    }

    private static IEnumerable<string> ListFiles(DcpConfig config) =>
        ConfigFiles.ExpandPerUserFiles(ConfigFiles.All(config));
}
