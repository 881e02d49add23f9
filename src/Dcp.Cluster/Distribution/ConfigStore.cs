using System.Text.Json;
using System.Text.Json.Serialization.Metadata;
using Dcp.Cluster.Provisioning;

namespace Dcp.Cluster.Distribution;

/// <summary>The files that <c>join</c> or <c>push</c> last wrote on this node.</summary>
/// <param name="Version">The number of the last <see cref="ConfigVersion"/>; 0 before the first.</param>
/// <param name="Digest">The digest of that version.</param>
/// <param name="Time">The time of the push, or of the bundle's creation.</param>
/// <param name="Files">The hash of each file, by its path.</param>
internal sealed record InstalledFiles(
    int Version,
    string Digest,
    DateTimeOffset Time,
    IReadOnlyDictionary<string, string> Files
)
{
    /// <summary>The set that a rollback of that version returns to.</summary>
    public string? PreviousDigest { get; init; }

    /// <summary>A line for each edit that the version replaced on this node; null without such a record.</summary>
    public IReadOnlyList<string>? SavedCopies { get; init; }

    internal static InstalledFiles None { get; } = new(0, "", default, new Dictionary<string, string>());

    /// <summary>A version with a lower number comes from a node that missed a push, and is not installed.</summary>
    internal bool IsBehind(ConfigVersion version) =>
        Version < version.Number || (Version == version.Number && Digest != version.Digest);
}

/// <summary>
/// This node's recent versions of the configuration, and copies of edits that were replaced. Root only.
/// </summary>
internal sealed class ConfigStore(string root, Disk disk)
{
    private const int MaxVersions = 10;
    private const string SetExtension = ".set";
    private const string StagedExtension = ".staged";
    private const string ReloadMarker = "reload";

    /// <summary>Next to Pacemaker's configuration, which refers to these versions.</summary>
    internal static ConfigStore Default { get; } = new("/var/lib/pacemaker/dcp", Disk.Local);

    internal string SavedDirectory => $"{root}/saved";

    internal InstalledFiles Installed
    {
        get => Read("installed", SyncJson.Default.InstalledFiles) ?? InstalledFiles.None;
        set => Write("installed", value, SyncJson.Default.InstalledFiles);
    }

    /// <summary>dcp has not loaded the installed files yet. This outlasts the helper, which may be killed.</summary>
    internal bool IsReloadPending
    {
        get => File.Exists($"{root}/{ReloadMarker}");
        set
        {
            if (value)
                Write($"{root}/{ReloadMarker}", []);
            else
                Delete($"{root}/{ReloadMarker}");
        }
    }

    /// <summary>The digest of the set that dcp last served here; null if it never ran.</summary>
    internal string? ServedDigest => Read("served", SyncJson.Default.String);

    internal void SetServed(ConfigSet set)
    {
        if (ServedDigest == set.Digest)
            return;
        Add(set);
        Write("served", set.Digest, SyncJson.Default.String);
        Delete($"{root}/{set.Digest}{StagedExtension}");
        var installed = Installed;
        Prune(SetExtension, [installed.Digest, installed.PreviousDigest]);
    }

    /// <summary>
    /// Keeps a set that the cluster may commit to. Each has a file of its own, because pushes may overlap.
    /// </summary>
    internal void Stage(ConfigSet set)
    {
        Write(set.Digest + StagedExtension, set, SyncJson.Default.ConfigSet);
        Prune(StagedExtension, [set.Digest]);
    }

    /// <exception cref="IOException">The store is read-only.</exception>
    internal void RequireWritable() => disk.RequireWritable($"{root}/installed");

    internal ConfigSet? Find(string? digest)
    {
        if (digest is null || !digest.All(char.IsAsciiHexDigit))
            return null;
        var found = Read(digest + SetExtension, SyncJson.Default.ConfigSet)
            ?? Read(digest + StagedExtension, SyncJson.Default.ConfigSet);
        return found?.Digest == digest ? found : null;
    }

    internal void Add(ConfigSet set) => Write(set.Digest + SetExtension, set, SyncJson.Default.ConfigSet);

    /// <summary>The hashes of all files that this node has served recently.</summary>
    internal IReadOnlyList<string> ListKnownHashes() =>
        [
            .. ListSets(SetExtension)
                .Select(file => Read(file.Name, SyncJson.Default.ConfigSet) ?? ConfigSet.Empty)
                .SelectMany(set => set.HashFiles().Values)
                .Distinct(),
        ];

    /// <summary>Removes the oldest sets, except those that the cluster refers to.</summary>
    private void Prune(string extension, string?[] neededDigests)
    {
        foreach (var file in ListSets(extension).OrderByDescending(file => file.LastWriteTimeUtc).Skip(MaxVersions))
        {
            if (!neededDigests.Contains(Path.GetFileNameWithoutExtension(file.Name)))
                file.Delete();
        }
    }

    /// <summary>Keeps a copy of a file that is about to be replaced, and returns a line that says where.</summary>
    internal string SaveCopy(string path, byte[] content)
    {
        var copyPath = $"{SavedDirectory}/{Path.GetFileName(path)}.{ConfigSet.Hash(content)[..8]}";
        Write(copyPath, content);
        return $"saved the previous {path} as {copyPath}";
    }

    /// <summary>Removes everything except the saved copies.</summary>
    internal void Clear()
    {
        foreach (var file in Directory.Exists(root) ? Directory.GetFiles(root) : [])
            File.Delete(file);
    }

    private FileInfo[] ListSets(string extension) =>
        Directory.Exists(root) ? new DirectoryInfo(root).GetFiles($"*{extension}") : [];

    /// <summary>Null if the file is missing or damaged.</summary>
    private T? Read<T>(string name, JsonTypeInfo<T> type)
        where T : class
    {
        try
        {
            return JsonSerializer.Deserialize(File.ReadAllBytes($"{root}/{name}"), type);
        }
        catch (Exception e) when (e is JsonException or IOException or UnauthorizedAccessException)
        {
            return null;
        }
    }

    private void Delete(string path)
    {
        disk.RequireWritable(path);
        File.Delete(path);
    }

    private void Write<T>(string name, T value, JsonTypeInfo<T> type) =>
        Write($"{root}/{name}", JsonSerializer.SerializeToUtf8Bytes(value, type));

    private void Write(string path, byte[] content)
    {
        disk.RequireWritable(path);
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        ClusterFiles.SetMode(root, ClusterFiles.OwnerOnly | UnixFileMode.UserExecute);
        ClusterFiles.WriteAtomically(path, content, ClusterFiles.OwnerOnly);
    }
}
