using System.Text;
using Dcp.Cluster.Distribution;

namespace Dcp.Cluster.Provisioning;

/// <summary>
/// Decides which of a bundle's files <c>join</c> writes. A bundle is a copy from an earlier time, and must not undo
/// what has happened on the node since.
/// </summary>
internal sealed class BundlePlan(ConfigStore store, DateTimeOffset bundleCreatedAt, bool force)
{
    private readonly InstalledFiles _installed = store.Installed;
    private readonly Dictionary<string, string> _acceptedHashes = [];
    private readonly List<string> _pathsToSave = [];
    private readonly List<string> _notes = [];
    private readonly List<(string Path, string Note)> _savedFiles = [];

    internal IReadOnlyList<string> Notes => _notes;

    internal IReadOnlyList<(string Path, string Note)> SavedFiles => _savedFiles;

    internal void AddNote(string note) => _notes.Add(note);

    /// <summary>True if the bundle's content is to be used, and false if the node keeps its own.</summary>
    /// <param name="isOwnedByBundle">Only <c>join</c> writes this file.</param>
    /// <param name="isExample">The present file is that of a package, and was never used in this cluster.</param>
    /// <exception cref="ClusterInputException">Both the file and the bundle have changed since the last
    /// join.</exception>
    internal bool Accept(string path, byte[] content, bool isOwnedByBundle, bool isExample)
    {
        var bundleHash = ConfigSet.Hash(content);
        var currentHash = File.Exists(path) ? ConfigSet.Hash(File.ReadAllBytes(path)) : bundleHash;
        var recordedHash = _installed.Files.GetValueOrDefault(path);
        if (currentHash != bundleHash && !force && !isExample)
        {
            var changedAt = currentHash == recordedHash ? _installed.Time : File.GetLastWriteTimeUtc(path);
            if (changedAt > bundleCreatedAt || (recordedHash is null && !isOwnedByBundle))
            {
                _notes.Add(
                    $"kept {path}, which {(changedAt > bundleCreatedAt ? "is newer than" : "differs from")} the bundle"
                );
                return false;
            }

            if (recordedHash is not null && currentHash != recordedHash)
                throw new ClusterInputException(
                    $"{path} was edited on this node, and the bundle does not have that edit; nothing was changed. "
                        + "Run 'dcp cluster push' here to keep it, or use --force to replace it and keep a copy"
                );
        }

        if (currentHash != bundleHash && currentHash != recordedHash)
            _pathsToSave.Add(path);
        _acceptedHashes[path] = bundleHash;
        return true;
    }

    /// <summary>Keeps a copy of each file that will be replaced, unless <c>join</c> or <c>push</c> wrote it.</summary>
    internal void SaveCopies()
    {
        foreach (var path in _pathsToSave)
        {
            var note = store.SaveCopy(path, File.ReadAllBytes(path));
            _notes.Add(note);
            _savedFiles.Add((path, note));
        }
    }

    /// <summary>Notes what was written, for the next join.</summary>
    internal void RecordInstalled()
    {
        var installed = store.Installed;

        // A node that has just caught up has newer files than these.
        if (installed.Version != _installed.Version)
            return;
        store.Installed = installed with
        {
            Time = force || bundleCreatedAt > installed.Time ? bundleCreatedAt : installed.Time,
            Files = _acceptedHashes.UnionBy(installed.Files, file => file.Key).ToDictionary(),
        };
    }

    /// <summary>The file has only comments, like a package's list of users.</summary>
    internal static bool IsBlank(byte[]? content) =>
        Encoding
            .UTF8.GetString(content ?? [])
            .Split('\n', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries)
            .All(line => line[0] is ';' or '#');
}
