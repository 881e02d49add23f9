using System.CommandLine;
using System.CommandLine.Invocation;

namespace Dcp.Cli.Commands;

/// <summary><c>--version</c>: prints the same text as the console's SHOW VERSION.</summary>
internal sealed class VersionAction(string text) : SynchronousCommandLineAction
{
    public override bool Terminating => true;

    public override bool ClearsParseErrors => true;

    public override int Invoke(ParseResult parseResult)
    {
        parseResult.InvocationConfiguration.Output.WriteLine(text);
        return ExitCode.Success;
    }

    /// <summary>Replaces System.CommandLine's option, which prints only the version number.</summary>
    internal static void AddTo(RootCommand root, string text, params string[] aliases)
    {
        foreach (var option in root.Options.OfType<VersionOption>().ToArray())
            root.Options.Remove(option);
        root.Add(
            new Option<bool>("--version", aliases)
            {
                Description = "Show the version.",
                Arity = ArgumentArity.Zero,
                Action = new VersionAction(text),
            }
        );
    }
}
