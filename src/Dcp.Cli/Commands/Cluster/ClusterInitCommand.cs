using System.CommandLine;
using Dcp.Cluster;
using Dcp.Cluster.Config;
using Dcp.Cluster.Corosync;
using Dcp.Cluster.Distribution;
using Dcp.Cluster.Provisioning;
using Dcp.Server.Config;

namespace Dcp.Cli.Commands.Cluster;

/// <summary>
/// <c>dcp cluster init FILE</c>: writes one file with everything that the hosts need. Changes nothing on this host.
/// </summary>
internal static class ClusterInitCommand
{
    private static readonly Option<string> s_outputOption = new("--output", "-o")
    {
        Description = "Output file.",
        HelpName = "BUNDLE",
        DefaultValueFactory = _ => "dcp-cluster.tar",
    };

    internal static Command Create()
    {
        Command command = new(
            "init",
            "Create the bundle that nodes use to join. It contains the cluster's configuration and secret key."
        )
        {
            s_outputOption,
        };
        FileArgument fileArgument = new(
            "file",
            $"Configuration file with a [cluster] section [default: {ClusterBundle.PoolerConfigPath}]."
        );
        fileArgument.AddTo(command, file => file is "" ? "specify a configuration file" : null);
        return command.WithAction(
            (parsed, _) =>
                RunAsync(
                    Path.GetFullPath(fileArgument.Read(parsed) ?? ClusterBundle.PoolerConfigPath),
                    parsed.GetRequiredValue(s_outputOption)
                )
        );
    }

    private static async Task<int> RunAsync(string file, string outputPath)
    {
        var (config, problems) = ConfigLoader.Load(file);
        ClusterConfig? cluster = null;
        if (config is not null)
        {
            if (config.ClusterEntries.Count == 0)
                throw new ClusterInputException($"{file} has no [cluster] section");
            (cluster, var clusterProblems) = ClusterConfigReader.Read(config);
            problems = [.. problems, .. clusterProblems, .. await DeploymentChecks.RunAsync(config)];
        }

        foreach (var problem in problems.Where(problem => problem.Severity != ProblemSeverity.Note))
            await Console.Error.WriteLineAsync(problem.ToString());
        if (config is null || cluster is null)
            return ExitCode.BadInput;
        foreach (var device in cluster.FenceDevices)
            await FenceMetadata.CheckAsync(device);

        var oldBundle = File.Exists(outputPath) ? ClusterBundle.Read(outputPath) : null;
        var bundle = CreateBundle(config, cluster, await File.ReadAllTextAsync(file), oldBundle);
        var differences = oldBundle is null ? [] : bundle.FindDifferences(oldBundle);
        if (oldBundle is null || differences.Count > 0)
            bundle.Write(outputPath);
        await Console.Out.WriteLineAsync(
            oldBundle is null
                ? $"{outputPath}: cluster {cluster.Name} with {cluster.Nodes.Count} nodes. This file contains the key, "
                    + $"so keep it secret. On each node, run: dcp cluster join {Path.GetFileName(outputPath)}"
            : differences.Count == 0 ? $"{outputPath}: nothing changed"
            : $"{outputPath}: changed {string.Join(", ", differences)}"
        );
        if (oldBundle is not null && bundle.NodesText != oldBundle.NodesText)
            await Console.Out.WriteLineAsync(
                "the nodes have changed: unless 'dcp cluster push' has done so, run 'dcp cluster leave' on each removed "
                    + "node, 'dcp cluster apply' on one remaining node, and 'dcp cluster join' on each remaining node"
            );
        if (config is { HasNoUsers: true, Frontends.Count: 0 })
            await Console.Error.WriteLineAsync(
                $"dcp: no user can log in: add the users to {config.Pooler.AuthFile ?? "an auth_file"}, then run "
                    + "this command again, or 'dcp cluster push' in the running cluster"
            );
        foreach (var unreachableHost in await HostCheck.FindUnreachableAsync(bundle))
            await Console.Error.WriteLineAsync($"dcp: {unreachableHost} does not respond to ping from this host");
        if (cluster.FenceDevices.Count == 0 && cluster.WatchdogSeconds is null)
            await Console.Error.WriteLineAsync(
                "dcp: fence = none: an isolated node keeps its VIPs, so two nodes may hold the same address"
            );
        return ExitCode.Success;
    }

    /// <summary>
    /// Creates the bundle. Reuses this host's Corosync key if it is a member, or else the old bundle's key.
    /// </summary>
    private static ClusterBundle CreateBundle(
        DcpConfig config,
        ClusterConfig cluster,
        string configText,
        ClusterBundle? oldBundle
    )
    {
        ClusterMember member = new();
        var installedKey = member.ReadKey(cluster.Name);
        var extraFiles = ConfigDirectory
            .Default.ReadSharedFiles(config)
            .Files.Where(file => file.Key != ConfigSet.MainFile);
        var bundle = ClusterBundle.Create(cluster, configText, installedKey ?? oldBundle?.AuthKey) with
        {
            Extras = new ConfigSet(extraFiles.ToDictionary()),
        };
        var oldCorosyncConf = installedKey is null ? oldBundle?.CorosyncConf : member.ReadCorosyncConf();
        return
            oldCorosyncConf is not null && NodeIds.ValidateChange(oldCorosyncConf, bundle.CorosyncConf) is { } conflict
            ? throw new ClusterInputException(conflict)
            : bundle;
    }
}
