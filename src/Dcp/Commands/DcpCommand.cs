using System.CommandLine;
using Dcp.Commands.Cluster;
using Dcp.Commands.Lab;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Commands;

/// <summary>The command line of dcp, with one file for each verb.</summary>
internal static class DcpCommand
{
    /// <param name="variables">The environment of the process; null for an empty one.</param>
    internal static RootCommand Create(EnvironmentVariables? variables = null)
    {
        variables ??= EnvironmentVariables.None;
        RootCommand root = new("Distributed connection pooling for CockroachDB and PostgreSQL.")
        {
            CheckCommand.Create(variables),
            ImportCommand.Create(),
            ToolsProgram.IsThis ? DemoCommand.Create() : ToolsProgram.Verb("demo"),
            ToolsProgram.IsThis ? ReportCommand.Create() : ToolsProgram.Verb("report"),
            ToolsProgram.IsThis ? WorkloadCommand.Create() : ToolsProgram.Verb("workload"),
            ServeCommand.Create(variables),
            ReadyCommand.Create(variables),
            AdminCommand.Create(),
            TopCommand.Create(),
            SecretCommand.Create(),
            SuperviseCommand.Create(),
            ClusterCommand.Create(),
            ToolsProgram.IsThis ? LabCommand.Create() : ToolsProgram.Verb("lab"),
            OcfCommand.Create(),
            ToolsProgram.IsThis ? BenchCommand.Create() : ToolsProgram.Verb("bench"),
            ManualCommand.Create(),
        };
        PrintVersion.AddTo(root, Product.Version);
        return root;
    }
}
