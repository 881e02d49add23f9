using System.CommandLine;
using System.CommandLine.Help;
using System.CommandLine.Invocation;

namespace Dcp.Cli.Commands;

/// <summary>
/// <c>dcp --help</c>: lists the commands by purpose, each in a few words. System.CommandLine prints the help for
/// individual commands.
/// </summary>
internal sealed class GroupedHelp(CommandLineAction defaultHelp) : SynchronousCommandLineAction
{
    private const int NameWidth = 12;
    private const int MaxSummaryLength = 85;

    private static readonly (string Title, string[] Commands)[] s_groups =
    [
        (
            "Run a pooler",
            [
                ServeCommand.Name,
                "check",
                "ready",
                "admin",
                "top",
                "problems",
                "advise",
                "switchover",
                "secret",
                "supervise",
            ]
        ),
        ("Migrate from HAProxy", ["import"]),
        ("Run a cluster", ["cluster", "lab"]),
        ("Test and benchmark", ["demo", "workload", "report", "bench"]),
    ];

    public override bool Terminating => true;

    public override bool ClearsParseErrors => true;

    /// <summary>Replaces the library's help for the list of all commands.</summary>
    internal static void AddTo(RootCommand root)
    {
        foreach (var option in root.Options.OfType<HelpOption>())
        {
            if (option.Action is { } defaultHelp)
                option.Action = new GroupedHelp(defaultHelp);
        }
    }

    public override int Invoke(ParseResult parseResult)
    {
        if (parseResult.CommandResult.Command is not RootCommand root)
            return ((SynchronousCommandLineAction)defaultHelp).Invoke(parseResult);
        var output = parseResult.InvocationConfiguration.Output;
        output.WriteLine($"{root.Description}\n\nUsage: dcp COMMAND [options]");
        foreach (var (title, names) in s_groups)
        {
            output.WriteLine($"\n{title}:");
            foreach (var name in names)
                output.WriteLine(
                    $"  {name.PadRight(NameWidth)}{Summarize(root.Subcommands.Single(sub => sub.Name == name))}"
                );
        }

        output.WriteLine(
            "\nTo start, run dcp serve postgresql://USER:PASSWORD@HOST/DATABASE, and connect to port 6432."
        );
        output.WriteLine("With a configuration file, run dcp check FILE, then dcp serve FILE.");
        output.WriteLine("To migrate from PgBouncer, use its file as FILE. See 'dcp help replacing-pgbouncer'.");
        output.WriteLine("\n'dcp COMMAND --help' lists options.");
        output.WriteLine("'dcp help TOPIC' shows a page, or explains a setting, console command, column or message.");
        output.WriteLine("'dcp help WORDS' searches the manual, and 'dcp help manual' lists its pages.");
        return ExitCode.Success;
    }

    /// <summary>The first sentence, or its part before a colon or semicolon.</summary>
    private static string Summarize(Command command)
    {
        var text = command.Description ?? "";
        var end = text.IndexOfAny([':', ';']);
        var sentenceEnd = text.IndexOf(". ", StringComparison.Ordinal);
        if (sentenceEnd >= 0 && (end < 0 || sentenceEnd < end))
            end = sentenceEnd;
        var summary = (end < 0 ? text : text[..end]).TrimEnd('.');
        return
            summary.Length <= MaxSummaryLength
            || summary.LastIndexOf(", ", MaxSummaryLength, StringComparison.Ordinal) is not (> 0 and var comma)
            ? summary
            : summary[..comma];
    }
}
