using System.CommandLine;
using System.Runtime.InteropServices;
using Dcp.Cli;
using Dcp.Cli.Commands;
using Dcp.Net;
using Dcp.Workload.Running.Workers;
using Dcp.Workload.Timing;

namespace Dcp.Tools.Workload;

/// <summary>
/// <c>dcp workload worker</c>, hidden: a worker process of a run. It ignores the terminal's Ctrl-C and hangup, because
/// only the runner may stop it.
/// </summary>
internal static class WorkloadWorkerCommand
{
    internal static Command Create()
    {
        Command command = new(
            ProcessLauncher.WorkerVerb,
            "Run a worker process. Used internally by 'dcp workload run'."
        )
        {
            Hidden = true,
        };
        command.SetAction((_, _) => RunAsync());
        return command;
    }

    private static async Task<int> RunAsync()
    {
        using var sigintRegistration = PosixSignalRegistration.Create(PosixSignal.SIGINT, c => c.Cancel = true);
        using var sighupRegistration = PosixSignalRegistration.Create(PosixSignal.SIGHUP, c => c.Cancel = true);
        using StreamReader input = new(Console.OpenStandardInput());
        await using StreamWriter output = new(Console.OpenStandardOutput());
        try
        {
            FileLimit.Raise();
            using PreciseTime clientTime = new();
            await new WorkerProgram(input, output, TimeProvider.System, clientTime).RunAsync();
            return ExitCode.Success;
        }
        catch (InvalidDataException e)
        {
            return await Verb.ReportErrorAsync(Console.Error, e.Message, ExitCode.BadInput);
        }
        catch (IOException e)
        {
            // The runner has exited, so there is no process to report to.
            return await Verb.ReportErrorAsync(Console.Error, e.Message, ExitCode.ExternalFailure);
        }
    }
}
