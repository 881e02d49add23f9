using System.CommandLine;
using Dcp.Cli;
using Dcp.Cli.Commands;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload</c>: puts load on a database, and measures the results for its clients.</summary>
internal static class WorkloadCommand
{
    internal static Command Create() =>
        new("workload", "Run a workload against a database, directly or through a pooler, and measure it.")
        {
            WorkloadListCommand.Create(),
            WorkloadInitCommand.Create(),
            WorkloadFillCommand.Create(),
            WorkloadRunCommand.Create(),
            WorkloadCompareCommand.Create(),
            WorkloadVerifyCommand.Create(),
            WorkloadWorkerCommand.Create(),
        };
}
