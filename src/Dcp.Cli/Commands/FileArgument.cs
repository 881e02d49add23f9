using System.CommandLine;
using System.CommandLine.Parsing;

namespace Dcp.Cli.Commands;

/// <summary>Names the configuration file, as an argument or with <c>--config</c>.</summary>
internal sealed class FileArgument(string name, string description)
{
    private readonly Argument<string?> _argument = new(name)
    {
        Description = description,
        Arity = ArgumentArity.ZeroOrOne,
    };

    private readonly Option<string?> _option = new("--config", "-c")
    {
        Description = "The configuration file, instead of the argument.",
        HelpName = "FILE",
    };

    /// <param name="validate">Returns the error for a file, which is null if none is named.</param>
    internal void AddTo(Command command, Func<string?, string?> validate)
    {
        command.Arguments.Add(_argument);
        command.Options.Add(_option);
        command.Validators.Add(result =>
        {
            var files = GetFiles(result);
            var error = files.Length > 1 ? "specify only one configuration file" : validate(files.FirstOrDefault());
            if (error is not null)
                result.AddError(error);
        });
    }

    internal string? Read(ParseResult parsed) => GetFiles(parsed.CommandResult).FirstOrDefault();

    /// <summary>Reads tokens, because asking for the value of an option without one throws.</summary>
    private string[] GetFiles(CommandResult result) =>
        [
            .. (result.GetResult(_argument)?.Tokens ?? [])
                .Concat(result.GetResult(_option)?.Tokens ?? [])
                .Select(token => token.Value),
        ];
}
