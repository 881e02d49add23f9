using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Loads a configuration as dcp would on this node: with this node's program and local files, and under dcp's account.
/// That takes a process of its own, <c>dcp cluster trial</c>.
/// </summary>
internal static class ConfigTrial
{
    internal const string CommandName = "trial";
    internal const string StagedOption = "--staged";

    // The copy exists only in the process's own mount namespace, where it hides the real directory.
    private const string RunOnCopyScript = """
        mkdir -p "$2"
        mount -t tmpfs -o mode=700 tmpfs "$2"
        cp -a "$1/." "$2"
        mount --bind "$2" "$1"
        shift 2
        exec "$@"
        """;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(40);

    /// <summary>Tries the installed files. Null if the account can use them; otherwise the reason.</summary>
    internal static Task<string?> TryInstalledAsync(PoolerAccount account) =>
        RunProcessAsync([.. SelfCommand.Arguments, "cluster", CommandName, account.Name]);

    /// <summary>Tries <see cref="ConfigStore.Staged"/>. Null if dcp could serve it; otherwise the reason.</summary>
    internal static Task<string?> TryStagedAsync() =>
        RunProcessAsync([
            .. (string[])["unshare", "--mount", "--propagation", "private", "sh", "-ec", RunOnCopyScript, CommandName],
            ConfigDirectory.Default.Root,
            $"{StatusSnapshot.RunDirectory}/{CommandName}",
            .. SelfCommand.Arguments,
            .. (string[])["cluster", CommandName, StagedOption],
        ]);

    /// <summary>Runs the trial in this process, which cannot regain root afterwards.</summary>
    /// <exception cref="ClusterInputException">The configuration has problems.</exception>
    internal static void Run(bool isStaged, string? accountName)
    {
        var directory = ConfigDirectory.Default;
        if (isStaged)
        {
            var account = PoolerAccount.ReadCurrent();
            var set = ConfigStore.Default.Staged ?? throw new ClusterException("no configuration is staged");
            new ConfigInstaller(directory, ConfigStore.Default, account).Write(set);
            accountName = account?.Name;
        }

        // As at a start, root creates the socket's directory and lets the account read its files.
        var (configAsRoot, _) = PoolerFile.LoadWithSocketDirectory(() => ConfigLoader.Load(directory.MainFile));
        if (accountName is not null)
        {
            if (configAsRoot is not null && PoolerAccount.Find(accountName) is { } account)
                directory.GrantReadAccess(configAsRoot, account);
            SystemAccount.SwitchTo(accountName);
        }

        var file = PoolerFile.Read(directory.MainFile, isForStart: false);
        if ((file.LoadError ?? file.Fault) is { } problem)
            throw new ClusterInputException(problem);
        if (isStaged && file.HasNoUsers)
            throw new ClusterInputException("no user could log in with this configuration");
        foreach (var path in PoolerAccount.ListInputFiles(file.Config!).Where(File.Exists))
            File.OpenRead(path).Dispose();
    }

    private static async Task<string?> RunProcessAsync(IReadOnlyList<string> command)
    {
        var result = await ExternalTool.RunAsync(command, s_timeout).ConfigureAwait(false);
        return result.Ok ? null : result.ErrorMessage.Replace("dcp: ", "", StringComparison.Ordinal);
    }
}
