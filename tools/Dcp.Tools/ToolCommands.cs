using System.CommandLine;
using Dcp.Tools.Bench;
using Dcp.Tools.Demo;
using Dcp.Tools.Lab;
using Dcp.Tools.Workload;

namespace Dcp.Tools;

/// <summary>The test and benchmark commands, which the production executable omits.</summary>
internal static class ToolCommands
{
    internal static Command[] Create() =>
        [
            BenchCommand.Create(),
            DemoCommand.Create(),
            LabCommand.Create(),
            ReportCommand.Create(),
            WorkloadCommand.Create(),
        ];
}
