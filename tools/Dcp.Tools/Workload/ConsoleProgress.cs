using Dcp.Cli;
using Dcp.Cli.Commands;

namespace Dcp.Tools.Workload;

/// <summary>Prints each report of progress on a line of its own, at once and in order.</summary>
internal sealed class ConsoleProgress : IProgress<string>
{
    public void Report(string value) => Console.Out.WriteLine(value);
}
