using System.Text.Json;
using Dcp.Cluster.Agents;
using Dcp.Cluster.Pacemaker;
using Dcp.Cluster.Processes;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Loads a configuration as dcp would on this node: with this node's program and local files, and under dcp's account.
/// That takes a process of its own, <c>dcp cluster trial</c>. It changes nothing on the node.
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
        RunProcessAsync([.. SelfCommand.Arguments, "cluster", CommandName, account.Name], []);

    /// <summary>Tries a set. Null if dcp could serve it; otherwise the reason.</summary>
    internal static Task<string?> TryAsync(ConfigSet set) =>
        RunProcessAsync(
            [
                .. (string[])
                    ["unshare", "--mount", "--propagation", "private", "sh", "-ec", RunOnCopyScript, CommandName],
                ConfigDirectory.Default.Root,
                $"{StatusSnapshot.RunDirectory}/{CommandName}",
                .. SelfCommand.Arguments,
                .. (string[])["cluster", CommandName, StagedOption],
            ],
            JsonSerializer.SerializeToUtf8Bytes(set, SyncJson.Default.ConfigSet)
        );

    /// <summary>Runs the trial in this process, which cannot regain root afterwards.</summary>
    /// <param name="isStaged">First install the set from standard input, in the copy of the directory.</param>
    /// <exception cref="ClusterInputException">The configuration has problems.</exception>
    internal static void Run(bool isStaged, string? accountName)
    {
        var directory = ConfigDirectory.Default;
        if (isStaged)
        {
            var account = PoolerAccount.ReadCurrent();
            using var input = Console.OpenStandardInput();
            var set = JsonSerializer.Deserialize(input, SyncJson.Default.ConfigSet)!;
            new ConfigInstaller(directory, ConfigStore.Default, account).Write(set);
            accountName = account?.Name;

            // As at a start, root lets the account read its files.
            if (account is not null && ConfigLoader.Load(directory.MainFile).Config is { } configAsRoot)
                directory.GrantReadAccess(configAsRoot, account);
        }

        if (accountName is not null)
            SystemAccount.SwitchTo(accountName);
        var file = PoolerFile.ReadForTrial(directory.MainFile);
        if ((file.LoadError ?? file.Fault) is { } problem)
            throw new ClusterInputException(problem);
        if (isStaged && file.HasNoUsers)
            throw new ClusterInputException("no user could log in with this configuration");
        foreach (var path in PoolerAccount.ListInputFiles(file.Config!).Where(File.Exists))
            File.OpenRead(path).Dispose();
    }

    private static async Task<string?> RunProcessAsync(IReadOnlyList<string> command, byte[] input)
    {
        var result = await ExternalTool.RunAsync(command, input, s_timeout);
        return result.Ok ? null : result.ErrorMessage.Replace("dcp: ", "", StringComparison.Ordinal);
    }
}
