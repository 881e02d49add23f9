namespace Dcp.Server.Admin.Commands;

/// <summary>The console's commands by their word.</summary>
internal static class CommandTable
{
    private static readonly ShowCommand s_show = new();

    private static readonly Dictionary<string, Command> s_byName = new Command[]
    {
        s_show,
        new SetCommand(),
        new PauseCommand(),
        new ResumeCommand(),
        new SuspendCommand(),
        new DisableCommand("DISABLE", isDisabled: true),
        new DisableCommand("ENABLE", isDisabled: false),
        new ReconnectCommand(),
        new ReconnectClientsCommand(),
        new WaitCloseCommand(),
        new KillCommand(),
        new KillClientCommand(),
        new ReloadCommand(),
        new ShutdownCommand(),
        new DrainCommand(),
        new AcceptCommand(),
        new TakeoverCommand(),
    }.ToDictionary(command => command.Name, StringComparer.OrdinalIgnoreCase);

    /// <summary>
    /// Finds and runs a command. Sends an error if <paramref name="text"/> is null or an unknown command.
    /// </summary>
    internal static async Task RunAsync(ConsoleContext call, ParsedCommand? text)
    {
        if (text is null || Find(text) is not { } command || (!command.TakesArgument && text.Argument.Length > 0))
            call.SyntaxError();
        else if (command.NeedsAdmin && !call.IsAdmin)
            call.Error("admin access needed");
        else if (text.IsForAllNodes && command is NodeCommand nodeCommand)
            await ClusterBroadcast.RunAsync(call, nodeCommand);
        else if (text.IsForAllNodes)
            call.Error($"{command.Name} does not support CLUSTER");
        else
            await command.RunAsync(call);
    }

    /// <summary>Changes a target; <paramref name="text"/> is null if it is invalid.</summary>
    internal static Task RunAsync(ConsoleContext call, ParsedTargetCommand? text)
    {
        if (call.IsAdmin)
            SetTargetCommand.Run(call, text);
        else
            call.Error("admin access needed");
        return Task.CompletedTask;
    }

    /// <summary>The command, if nodes may send it to each other; otherwise null.</summary>
    internal static NodeCommand? FindForNodes(ParsedCommand text) => Find(text) as NodeCommand;

    private static Command? Find(ParsedCommand text)
    {
        // Drivers use SELECT to ask for values.
        var command = text.Verb.Equals("select", StringComparison.OrdinalIgnoreCase)
            ? s_show
            : s_byName.GetValueOrDefault(text.Verb);
        return command is SetCommand == (text.Value is not null) ? command : null;
    }
}
