using System.CommandLine;
using Dcp.Cli.Commands.Cluster;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Cli.Commands;

/// <summary>The command line of dcp, with one file for each verb.</summary>
internal static class DcpCommand
{
    /// <param name="toolCommands">The commands of tools/, or placeholders for them.</param>
    /// <param name="variables">The environment of the process; null for an empty one.</param>
    internal static RootCommand Create(Command[] toolCommands, EnvironmentVariables? variables = null)
    {
        variables ??= EnvironmentVariables.None;
        RootCommand root = new("A distributed connection pooler for PostgreSQL and CockroachDB.")
        {
            CheckCommand.Create(variables),
            ImportCommand.Create(),
            ServeCommand.Create(variables),
            ReadyCommand.Create(variables),
            AdminCommand.Create(),
            TopCommand.Create(),
            ProblemsCommand.Create(),
            AdviseCommand.Create(),
            SwitchoverCommand.Create(),
            SecretCommand.Create(),
            SuperviseCommand.Create(),
            ClusterCommand.Create(),
            OcfCommand.Create(),
            ManualCommand.Create(),
        };
        foreach (var tool in toolCommands)
            root.Add(tool);
        VersionAction.AddTo(root, Product.Version);
        return root;
    }
}
