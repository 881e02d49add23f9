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

    internal static InstalledFiles None { get; } = new(0, "", default, new Dictionary<string, string>());

    /// <summary>A version with a lower number comes from a node that missed a push, and is ignored.</summary>
    internal bool IsBehind(ConfigVersion version) =>
        Version < version.Number || (Version == version.Number && Digest != version.Digest);
}

/// <summary>
/// This node's recent versions of the configuration, and copies of edits that were replaced. Root only.
/// </summary>
internal sealed class ConfigStore(string root)
{
    private const int MaxVersions = 10;
    private const string SetExtension = ".set";

    /// <summary>Next to Pacemaker's configuration, which refers to these versions.</summary>
    internal static ConfigStore Default { get; } = new("/var/lib/pacemaker/dcp");

    internal InstalledFiles Installed
    {
        get => Read("installed", SyncJson.Default.InstalledFiles) ?? InstalledFiles.None;
        set => Write("installed", value, SyncJson.Default.InstalledFiles);
    }

    /// <summary>The set that this node checked last, stored before the cluster commits to it.</summary>
    internal ConfigSet? Staged
    {
        get => Read("staged", SyncJson.Default.ConfigSet);
        set => Write("staged", value!, SyncJson.Default.ConfigSet);
    }

    /// <summary>The digest of the set that dcp last served here; null if it never ran.</summary>
    internal string? ServedDigest => Read("served", SyncJson.Default.String);

    internal void SetServed(ConfigSet set)
    {
        if (ServedDigest == set.Digest)
            return;
        Add(set);
        Write("served", set.Digest, SyncJson.Default.String);
        Prune();
    }

    internal ConfigSet? Find(string? digest)
    {
        if (digest is null || !digest.All(char.IsAsciiHexDigit))
            return null;
        var found = Read(digest + SetExtension, SyncJson.Default.ConfigSet) ?? Staged;
        return found?.Digest == digest ? found : null;
    }

    internal void Add(ConfigSet set) => Write(set.Digest + SetExtension, set, SyncJson.Default.ConfigSet);

    /// <summary>The hashes of all files that this node has served recently.</summary>
    internal IReadOnlyList<string> ListKnownHashes() =>
        [
            .. ListSets()
                .Select(file => Read(file.Name, SyncJson.Default.ConfigSet) ?? ConfigSet.Empty)
                .SelectMany(set => set.HashFiles().Values)
                .Distinct(),
        ];

    /// <summary>Removes the oldest sets, except those that the cluster refers to.</summary>
    private void Prune()
    {
        var installed = Installed;
        string?[] neededDigests = [installed.Digest, installed.PreviousDigest];
        foreach (var file in ListSets().OrderByDescending(file => file.LastWriteTimeUtc).Skip(MaxVersions))
        {
            if (!neededDigests.Contains(Path.GetFileNameWithoutExtension(file.Name)))
                file.Delete();
        }
    }

    /// <summary>Keeps a copy of a file that is about to be replaced, and returns a line that says where.</summary>
    internal string SaveCopy(string path)
    {
        var content = File.ReadAllBytes(path);
        var copyPath = $"{root}/saved/{Path.GetFileName(path)}.{ConfigSet.Hash(content)[..8]}";
        Write(copyPath, content);
        return $"saved the previous {path} as {copyPath}";
    }

    /// <summary>Removes everything except the saved copies.</summary>
    internal void Clear()
    {
        foreach (var file in Directory.Exists(root) ? Directory.GetFiles(root) : [])
            File.Delete(file);
    }

    private FileInfo[] ListSets() => Directory.Exists(root) ? new DirectoryInfo(root).GetFiles($"*{SetExtension}") : [];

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

    private void Write<T>(string name, T value, JsonTypeInfo<T> type) =>
        Write($"{root}/{name}", JsonSerializer.SerializeToUtf8Bytes(value, type));

    private void Write(string path, byte[] content)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        ClusterFiles.SetMode(root, ClusterFiles.OwnerOnly | UnixFileMode.UserExecute);
        ClusterFiles.WriteAtomically(path, content, ClusterFiles.OwnerOnly);
    }
}
