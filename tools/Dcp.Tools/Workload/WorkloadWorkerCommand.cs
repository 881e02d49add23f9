using System.CommandLine;
using System.Runtime.InteropServices;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Net;
using Dcp.Workload.Running.Workers;

namespace Dcp.Tools.Workload;

/// <summary>
/// <c>dcp workload worker</c>, hidden: one of a run's processes. It also receives a terminal's Ctrl-C, but only the
/// runner ends it.
/// </summary>
internal static class WorkloadWorkerCommand
{
    internal static Command Create()
    {
        Command command = new(ProcessLauncher.Verb, "One worker process of a run; started by 'dcp workload run' alone.")
        {
            Hidden = true,
        };
        command.SetAction((_, _) => RunAsync());
        return command;
    }

    private static async Task<int> RunAsync()
    {
        using var interrupt = PosixSignalRegistration.Create(PosixSignal.SIGINT, c => c.Cancel = true);
        using StreamReader input = new(Console.OpenStandardInput());
        await using StreamWriter output = new(Console.OpenStandardOutput());
        try
        {
            FileLimit.Raise();
            await new WorkerProgram(input, output, TimeProvider.System).RunAsync();
            return ExitCode.Done;
        }
        catch (InvalidDataException e)
        {
            return await Verb.ComplainAsync(Console.Error, e.Message, ExitCode.BadInput);
        }
        catch (IOException e)
        {
            // The runner has ended, so no process would read a report.
            return await Verb.ComplainAsync(Console.Error, e.Message, ExitCode.OutsideFailed);
        }
    }
}
