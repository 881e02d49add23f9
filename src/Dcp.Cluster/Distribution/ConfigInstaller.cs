using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cluster.Distribution;

/// <summary>Replaces a node's shared files by those of a set, without losing an edit that exists only here.</summary>
internal sealed class ConfigInstaller(ConfigDirectory directory, ConfigStore store, PoolerAccount? account)
{
    /// <summary>Lists the locally edited files that the set would overwrite.</summary>
    /// <param name="knownHashes">Hashes of files that the pushing node has served, which do not count as local
    /// edits.</param>
    internal IReadOnlyList<string> FindLocalEdits(ConfigSet set, IReadOnlyCollection<string> knownHashes) =>
        [.. ListReplaced(set).Where(name => IsLocalEdit(name, knownHashes)).Select(directory.GetPath)];

    /// <summary>Installs a version. Returns a line for each local edit of which it kept a copy.</summary>
    internal IReadOnlyList<string> Install(ConfigVersion version, ConfigSet set, DateTimeOffset now)
    {
        directory.RequireWritable(set);

        // A rollback does not bring back a version that the cluster has bypassed, as after a partition.
        var installed = store.Installed;
        var isBypassed =
            installed.Version > 0 && installed.Digest != version.Digest && installed.Digest != version.PreviousDigest;
        List<string> notes = [];
        foreach (var name in ListReplaced(set))
            SaveIfEdited(name);
        Write(set, SaveIfEdited);
        store.SetServed(set);
        store.IsReloadPending = true;

        // This comes last, so that a node that crashes in between installs the version again.
        store.Installed = new InstalledFiles(
            version.Number,
            version.Digest,
            now,
            set.HashFiles().ToDictionary(file => directory.GetPath(file.Key), file => file.Value)
        )
        {
            PreviousDigest = version.PreviousDigest,
            SavedCopies = notes,
        };
        return notes;

        void SaveIfEdited(string name)
        {
            if ((isBypassed || IsLocalEdit(name, [])) && directory.ReadFile(name) is { } content)
                notes.Add(store.SaveCopy(directory.GetPath(name), content));
        }
    }

    /// <summary>Writes all files or none, and removes files outside the set that dcp would still read.</summary>
    /// <param name="onRemove">Is called before a file is removed.</param>
    internal void Write(ConfigSet set, Action<string>? onRemove = null)
    {
        ClusterFiles files = new();
        try
        {
            foreach (var (name, content) in set.Files)
                directory.Write(files, name, content, account);

            // A directory of access rules or of users' certificates may have a file that the set has dropped.
            var config = ConfigLoader.Load(directory.MainFile).Config;
            foreach (var name in config is null ? [] : directory.ListDiscovered(config).Except(set.Files.Keys).ToList())
            {
                onRemove?.Invoke(name);
                directory.Remove(files, name);
            }
        }
        catch
        {
            files.Rollback();
            throw;
        }
    }

    private IEnumerable<string> ListReplaced(ConfigSet set) =>
        from file in set.Files
        where directory.ReadFile(file.Key) is { } content && !content.AsSpan().SequenceEqual(file.Value)
        select file.Key;

    private bool IsLocalEdit(string name, IReadOnlyCollection<string> knownHashes) =>
        ConfigSet.Hash(directory.ReadFile(name) ?? []) is var hash
        && !knownHashes.Contains(hash)
        && store.Installed.Files.GetValueOrDefault(directory.GetPath(name)) != hash;
}
