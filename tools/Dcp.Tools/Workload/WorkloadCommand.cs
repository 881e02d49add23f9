using System.CommandLine;

namespace Dcp.Tools.Workload;

/// <summary><c>dcp workload</c>: generates load on a database and measures it from the clients' side.</summary>
internal static class WorkloadCommand
{
    internal static Command Create() =>
        new("workload", "Generate load on a database, directly or through a pooler, and measure it.")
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
