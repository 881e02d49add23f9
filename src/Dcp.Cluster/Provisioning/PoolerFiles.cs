using System.Text;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Distribution;
using Dcp.Server.Config;

namespace Dcp.Cluster.Provisioning;

/// <summary>The part of a join that concerns dcp itself: its files, its account, and the reload.</summary>
internal sealed class PoolerFiles
{
    private static readonly TimeSpan s_reloadTimeout = TimeSpan.FromSeconds(20);

    private readonly ConfigDirectory _directory = ConfigDirectory.Default;
    private readonly List<KeyValuePair<string, byte[]>> _acceptedFiles;

    /// <exception cref="ClusterInputException">The bundle would replace an edit.</exception>
    internal PoolerFiles(ClusterBundle bundle, BundlePlan plan)
    {
        var hasClusterSection = Encoding
            .UTF8.GetString(_directory.ReadFile(ConfigSet.MainFile) ?? [])
            .Contains($"[{Sections.Cluster}]", StringComparison.Ordinal);
        var isExample = !hasClusterSection && ConfigStore.Default.ServedDigest is null && ManagedPooler.Find() is null;
        _acceptedFiles =
        [
            .. bundle.Extras.Files.Where(file =>
                IsShared(file.Key)
                && plan.Accept(
                    _directory.GetPath(file.Key),
                    file.Value,
                    isOwnedByBundle: false,
                    isExample && BundlePlan.IsBlank(_directory.ReadFile(file.Key))
                )
            ),
        ];
        var mainContent = Encoding.UTF8.GetBytes(bundle.PoolerConfig);
        if (
            IsShared(ConfigSet.MainFile)
            && plan.Accept(_directory.MainFile, mainContent, isOwnedByBundle: true, isExample)
        )
            _acceptedFiles.Add(KeyValuePair.Create(ConfigSet.MainFile, mainContent));

        bool IsShared(string name)
        {
            if (_directory.FindLink(_directory.GetPath(name)) is not { } link)
                return true;
            plan.AddNote($"kept {_directory.GetPath(name)}, because {link} is a symbolic link");
            return false;
        }
    }

    /// <summary>Writes the files, and checks them on this host. Returns lines for the operator.</summary>
    /// <exception cref="ClusterInputException">dcp could not serve them. The caller rolls them back.</exception>
    internal async Task<IReadOnlyList<string>> WriteAsync(ClusterFiles files)
    {
        foreach (var (name, content) in _acceptedFiles)
            _directory.Write(files, name, content, PoolerAccount.ReadCurrent());
        var file = PoolerFile.Read(_directory.MainFile, isForStart: true);
        if ((file.LoadError ?? file.Fault) is { } problem)
            throw new ClusterInputException(
                $"dcp's configuration has problems on this node: {problem}"
                    + (
                        _acceptedFiles.Any(accepted => accepted.Key == ConfigSet.MainFile)
                            ? ""
                            : "; --force replaces it"
                    )
            );
        var isRunning = ManagedPooler.Find() is not null;
        return await PoolerAccount.SetUpAsync(files, file.Config!, isRunning) is { } note ? [note] : [];
    }

    /// <summary>Makes a running dcp reload the files that have changed.</summary>
    internal async Task<IReadOnlyList<string>> ReloadAsync(ClusterFiles files)
    {
        var hasChanged = _acceptedFiles.Any(file => files.ChangedPaths.Contains(_directory.GetPath(file.Key)));
        if (!hasChanged || ManagedPooler.Find() is not { SocketPath: { } socketPath } record)
            return [];
        if (await new PoolerEndPoint(socketPath).RunCommandAsync("RELOAD", s_reloadTimeout) is { } problem)
            return [$"could not reload dcp: {problem}"];
        return record.Port == PoolerFile.Read(_directory.MainFile, isForStart: false).Port
            ? ["reloaded dcp"]
            :
            [
                $"reloaded dcp; it keeps listening on port {record.Port} until you run 'dcp cluster restart' on "
                    + "this node",
            ];
    }
}
