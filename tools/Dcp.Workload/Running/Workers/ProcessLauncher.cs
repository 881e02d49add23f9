using System.ComponentModel;
using System.Diagnostics;
using Dcp.Terminal;

namespace Dcp.Workload.Running.Workers;

/// <summary>Starts workers by running this executable's hidden subcommand.</summary>
/// <param name="wrap">Changes the command, for example to run it in another network.</param>
internal sealed class ProcessLauncher(Func<IEnumerable<string>, IReadOnlyList<string>>? wrap = null) : IWorkerLauncher
{
    /// <summary>The subcommand that runs a <see cref="WorkerProgram"/> on standard input and output.</summary>
    public const string WorkerVerb = "worker";

    /// <summary>
    /// The command that starts another instance: this executable, or <c>dotnet</c> and this assembly.
    /// </summary>
    public static IReadOnlyList<string> SelfCommand
    {
        get
        {
            var program = Environment.ProcessPath
                ?? throw new ExternalFailureException("could not find the dcp executable to start another instance");
            var isDotnetHost = Path.GetFileNameWithoutExtension(program) == "dotnet";
            return isDotnetHost ? [program, Environment.GetCommandLineArgs()[0]] : [program];
        }
    }

    public IWorkerChannel Start(int index)
    {
        var command = wrap?.Invoke(SelfCommand) ?? SelfCommand;
        ProcessStartInfo info = new(command[0], [.. command.Skip(1), "workload", WorkerVerb])
        {
            RedirectStandardInput = true,
            RedirectStandardOutput = true,
            RedirectStandardError = true,
        };

        // Handling responses on the I/O thread cuts the CPU time per statement to between a half and a quarter, which
        // leaves more for a local database. This is safe because a worker's clients never block a thread.
        info.Environment["DOTNET_SYSTEM_NET_SOCKETS_INLINE_COMPLETIONS"] = "1";

        // The quick build of ./dcp is precompiled. In runs of a few seconds, optimizing it further costs more CPU time
        // than it saves. The native executable ignores this variable, and bench/profile sets it.
        info.Environment.TryAdd("DOTNET_TieredCompilation", "0");

        // The executable's budget of 512 kB suits the pooler, which hardly allocates. With it, a worker would spend a
        // tenth of its time on collections, and report their pauses as latency. This is 4 MB in hexadecimal.
        info.Environment.TryAdd("DOTNET_GCGen0MaxBudget", "400000");

        // With a thousand clients, every request in flight survives into the next generation. This is 32 MB.
        info.Environment.TryAdd("DOTNET_GCGen1MaxBudget", "2000000");
        try
        {
            var process = Process.Start(info)
                ?? throw new ExternalFailureException($"cannot start worker {index} ({command[0]})");
            return new ProcessChannel(process, index);
        }
        catch (Win32Exception e)
        {
            throw new ExternalFailureException($"cannot start worker {index} ({command[0]}): {e.Message}", e);
        }
    }
}
