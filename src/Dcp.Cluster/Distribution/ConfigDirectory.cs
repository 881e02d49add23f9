using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// The directory with dcp's configuration. The nodes share the files in it that the configuration names. Files
/// elsewhere and symbolic links belong to one node.
/// </summary>
internal sealed class ConfigDirectory(string root)
{
    private const UnixFileMode GroupFileMode = ClusterFiles.OwnerOnly | UnixFileMode.GroupRead;

    internal static ConfigDirectory Default { get; } = new(Path.GetDirectoryName(ClusterBundle.PoolerConfigPath)!);

    internal string Root => root;

    internal string MainFile => GetPath(ConfigSet.MainFile);

    /// <exception cref="ClusterInputException">The name leads out of the directory.</exception>
    internal string GetPath(string name) =>
        Path.GetFullPath(name, root) is var path && path == $"{root}/{name}"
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
        return ListPathAndParents(fullPath).Any(part => new FileInfo(part).LinkTarget is not null)
            ? null
            : fullPath[(root.Length + 1)..];
    }

    /// <summary>Null if the file is missing.</summary>
    internal byte[]? ReadFile(string name) => File.Exists(GetPath(name)) ? File.ReadAllBytes(GetPath(name)) : null;

    /// <summary>The shared files. If they are too large for a set, the largest are left out.</summary>
    internal ConfigSet ReadSharedFiles(DcpConfig config)
    {
        Dictionary<string, byte[]> files = [];
        long size = 0;
        foreach (var name in ListShared(config).OrderBy(name => new FileInfo(GetPath(name)).Length))
        {
            if ((size += new FileInfo(GetPath(name)).Length) <= ConfigSet.MaxSize)
                files[name] = File.ReadAllBytes(GetPath(name));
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
        var path = GetPath(name);
        files.Write(
            path,
            content,
            account is null ? ClusterFiles.OwnerOnly : GroupFileMode,
            account is null ? null : new FileOwner(0, account.GroupId)
        );
        if (account is not null)
            GrantReadAccess(path, account);
    }

    /// <summary>Lets dcp's account read the files in this directory that the configuration names.</summary>
    internal void GrantReadAccess(DcpConfig config, PoolerAccount account)
    {
        foreach (var path in PoolerAccount.ListInputFiles(config).Where(File.Exists))
        {
            if (GetSharedName(path) is { } name)
                GrantReadAccess(GetPath(name), account);
        }
    }

    private void GrantReadAccess(string path, PoolerAccount account)
    {
        // Leave files owned by dcp's account unchanged: another job of that account may renew them.
        if (FileOwner.Of(path).UserId == account.UserId)
            return;
        ClusterFiles.SetMode(path, GroupFileMode);
        new FileOwner(FileOwner.Of(path).UserId, account.GroupId).Apply(path);
        foreach (var directory in ListPathAndParents(path).Skip(1).Append(root))
        {
            var mode = ClusterFiles.GetMode(directory);
            if (mode.HasFlag(UnixFileMode.OtherRead | UnixFileMode.OtherExecute))
                continue;
            new FileOwner(FileOwner.Of(directory).UserId, account.GroupId).Apply(directory);
            ClusterFiles.SetMode(directory, mode | UnixFileMode.GroupRead | UnixFileMode.GroupExecute);
        }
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
