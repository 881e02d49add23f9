using System.CommandLine;
using Dcp.Cli.Commands;
using Dcp.Cli.Manual;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Hosting;
using Dcp.Server.Session;

namespace Dcp.Cli;

/// <summary>Runs a command line as dcp, pgbouncer or pg_isready, depending on the executable's name.</summary>
internal static class CommandLine
{
    /// <param name="createToolCommands">Creates the commands of tools/, or placeholders for them.</param>
    /// <returns>The exit code.</returns>
    internal static async Task<int> RunAsync(string[] args, Func<Command[]> createToolCommands)
    {
        if (args is [PamHelperProgram.Argument])
            PamHelperProgram.Run();
        args = UrlArguments.MoveToEnvironment(args);
        var variables = EnvironmentVariables.FromProcess();
        if (ProgramName.IsInvokedAs(IsReadyCommand.Name))
            return await new IsReadyCommand(variables).RunAsync(args, Console.Out, Console.Error);

        var pgBouncerArgs = PgBouncerCommand.StripPgBouncerWord(args, variables);
        if (pgBouncerArgs is not null || PgBouncerCommand.IsPgBouncerInvocation(args))
        {
            var exitCode = await InvokeAsync(
                PgBouncerCommand.Create(variables),
                pgBouncerArgs ?? args,
                isPgBouncer: true
            );
            return PgBouncerCommand.MapExitCode(exitCode);
        }

        var root = DcpCommand.Create(createToolCommands(), variables);
        GroupedHelp.AddTo(root);
        root.Add(HelpTopic.CreateForCompletion(root));
        if (HelpTopic.Find(root, args) is not { Count: > 0 } helpBlocks)
        {
            var exitCode = await InvokeAsync(root, args, isPgBouncer: false);
            if (HelpTopic.FindGuide(args) is [_, ..] guide)
                await HelpTopic.ShowAsync(guide);
            return exitCode;
        }

        await HelpTopic.ShowAsync(helpBlocks);
        return helpBlocks is [PageBlock.NotFound] ? ExitCode.BadUsage : ExitCode.Success;
    }

    private static async Task<int> InvokeAsync(RootCommand root, string[] args, bool isPgBouncer)
    {
        var parsed = root.Parse(args is ["help", .. var helpArgs] ? [.. helpArgs, "--help"] : args);
        if (UsageErrors.Exist(parsed, isPgBouncer))
        {
            await Console.Error.WriteAsync(UsageErrors.Describe(parsed));
            return ExitCode.BadUsage;
        }

        var isServer = isPgBouncer || parsed.CommandResult.Command.Name is ServeCommand.Name or SuperviseCommand.Name;
        if (isServer)
            IgnoredSignals.Restore();
        else
            TerminalWriter.Install();
        using var reaping = isServer ? ChildProcesses.StartReaping() : null;

        // No timeout after a signal: each command shuts down in its own way.
        var exitCode = await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });

        // A shell abandons "dcp admin PAUSE || dcp admin KILL" after Ctrl-C only if the signal itself ends the command.
        const int sigInt = 2;
        if (exitCode == 128 + sigInt && parsed.CommandResult.Command.Name is "admin" or "switchover")
            IgnoredSignals.RaiseWithDefaultHandling(sigInt);
        return parsed.Errors.Count > 0 ? ExitCode.BadUsage : exitCode;
    }
}
