using System.CommandLine;
using System.CommandLine.Invocation;
using Dcp;
using Dcp.Commands;
using Dcp.Manual;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

if (!ToolsProgram.IsThis && ToolsProgram.VerbOf(args) is { } verb)
    return ToolsProgram.Run(verb, args, Console.Error);
if (!ToolsProgram.IsThis && ToolsProgram.IsOverview(args))
    ToolsProgram.Continue(args);

args = UrlWords.Hide(args);
var variables = EnvironmentVariables.OfProcess();
if (OwnName.Is(IsReadyCommand.Name))
    return await new IsReadyCommand(variables).RunAsync(args, Console.Out, Console.Error);

var afterName = PgBouncerCommand.AfterName(args, variables);
var isPgBouncer = afterName is not null || PgBouncerCommand.IsFor(args);
args = afterName ?? args;
var root = isPgBouncer ? PgBouncerCommand.Create(variables) : DcpCommand.Create(variables);
if (!isPgBouncer)
    GroupedHelp.AddTo(root);
if (!isPgBouncer && HelpTopic.Find(root, args) is { Count: > 0 } topic)
{
    await HelpTopic.ShowAsync(topic);
    return topic is [PageBlock.Missing] ? ExitCode.BadUsage : ExitCode.Done;
}

var parsed = root.Parse(args is ["help", .. var about] ? [.. about, "--help"] : args);

if (
    UsageErrors.MistypedOption(parsed) is not null
    || (parsed.Action is ParseErrorAction && !UsageErrors.AskForHelp(parsed))
)
{
    await Console.Error.WriteAsync(UsageErrors.Describe(parsed));
    return isPgBouncer ? PgBouncerCommand.ExitCodeOf(ExitCode.BadUsage) : ExitCode.BadUsage;
}

if (isPgBouncer || parsed.CommandResult.Command.Name is ServeCommand.Name or SuperviseCommand.Name)
    IgnoredSignals.Heed();

// Without a time limit after signals, because verbs end in their own way and time.
var code = await parsed.InvokeAsync(new InvocationConfiguration { ProcessTerminationTimeout = null });
if (parsed.Errors.Count > 0)
    code = ExitCode.BadUsage;
return isPgBouncer ? PgBouncerCommand.ExitCodeOf(code) : code;
