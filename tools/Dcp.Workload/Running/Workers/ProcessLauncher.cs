using System.ComponentModel;
using System.Diagnostics;
using Dcp.Terminal;

namespace Dcp.Workload.Running.Workers;

/// <summary>Starts workers as processes of this program, with its hidden verb.</summary>
internal sealed class ProcessLauncher : IWorkerLauncher
{
    /// <summary>The verb that runs a <see cref="WorkerProgram"/> over standard input and output.</summary>
    public const string Verb = "worker";

    /// <summary>
    /// The words that start this program again: its own file or, where it is run by <c>dotnet</c>, that with the same
    /// assembly.
    /// </summary>
    public static IReadOnlyList<string> Program
    {
        get
        {
            var program = Environment.ProcessPath
                ?? throw new WorkloadFailedException(
                    "this program's own file is not known, so it cannot be started again"
                );
            var isHost = Path.GetFileNameWithoutExtension(program) == "dotnet";
            return isHost ? [program, Environment.GetCommandLineArgs()[0]] : [program];
        }
    }

    public IWorkerChannel Start(int index)
    {
        var program = Program;
        ProcessStartInfo info = new(program[0], [.. program.Skip(1), "workload", Verb])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Answers are handled by the thread that sees them come, not handed to another: a client's statement costs a
        // half to a quarter of the processor time, which here is the database's too. A worker's clients never block a
        // thread.
        info.Environment["DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS"] = "1";

        // The quick build of ./dcp is compiled beforehand. To compile it again, and better, takes more processor time
        // than it saves in runs of a few seconds. The native program does not look at this.
        info.Environment["DOTNET_TieredCompilation"] = "0";
        try
        {
            var process = Process.Start(info)
                ?? throw new WorkloadFailedException($"cannot start worker {index} ({program[0]})");
            return new ProcessChannel(process, index);
        }
        catch (Win32Exception e)
        {
            throw new WorkloadFailedException($"cannot start worker {index} ({program[0]}): {e.Message}", e);
        }
    }
}
