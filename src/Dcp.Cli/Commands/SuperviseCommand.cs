using System.CommandLine;
using System.Net.Sockets;
using Dcp.Cluster.Processes;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp supervise FILE</c>: runs <c>dcp serve FILE</c> under a small process that keeps the sockets, and starts it
/// again after a crash.
/// </summary>
internal static class SuperviseCommand
{
    internal const string Name = "supervise";

    /// <summary>Tells <c>dcp serve</c> that a supervisor has started it.</summary>
    internal const string SupervisedOption = "--supervised";

    internal static Command Create()
    {
        Command command = new(
            Name,
            "Run the pooler and restart it if it crashes. New clients wait during the restart."
        );
        FileArgument fileArgument = new("file", "Configuration file in pgbouncer.ini format.");
        fileArgument.AddTo(command, file => string.IsNullOrEmpty(file) ? "specify a configuration file" : null);
        command.SetAction((parsed, _) => RunAsync(new FileInfo(fileArgument.Read(parsed)!)));
        return command;
    }

    private static async Task<int> RunAsync(FileInfo file)
    {
        var (config, problems) = ConfigLoader.Load(file.FullName);
        foreach (var problem in problems.Where(problem => problem.Severity == ProblemSeverity.Error))
            await Console.Error.WriteLineAsync(problem.ToString());
        if (config is null)
            return ExitCode.BadInput;
        try
        {
            using LineLoggerProvider logger = new(
                TimeProvider.System,
                true,
                config.Pooler.LogFile is { Length: > 0 } logFile ? logFile : null,
                config.Pooler.LogFormat,
                // Signals and commands that rotate the log reach dcp, not this process.
                keepsFileOpen: false
            );
            return await new Supervisor(
                config,
                [.. SelfCommand.ArgumentsAsInvoked, "serve", file.FullName, SupervisedOption],
                logger,
                TimeProvider.System
            ).RunAsync();
        }
        catch (Exception exception) when (exception is SocketException or IOException or UnauthorizedAccessException)
        {
            await Console.Error.WriteLineAsync($"dcp: {exception.Message}");
            return ExitCode.ExternalFailure;
        }
    }
}
