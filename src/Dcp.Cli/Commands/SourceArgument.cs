using System.CommandLine;
using Dcp.Server.Config;

namespace Dcp.Cli.Commands;

/// <summary>The argument that names a configuration: a file, a URL, or nothing if variables describe one.</summary>
internal sealed class SourceArgument(string name, EnvironmentVariables variables)
{
    private readonly Argument<string?> _argument = new(name)
    {
        Description =
            $"A file in pgbouncer.ini format, or a database URL ({DatabaseUrl.ExpectedFormat}). If omitted, dcp reads "
            + "DATABASE_URL. See 'dcp help environment'.",
        Arity = ArgumentArity.ZeroOrOne,
    };

    internal void AddTo(Command command)
    {
        command.Arguments.Add(_argument);
        command.Validators.Add(result =>
        {
            var file = result.GetValue(_argument);
            if (file is not null && variables.HasAny(EnvironmentVariables.UrlArgumentsVariable))
                result.AddError("specify either a configuration file or a URL, not both");
            else if (file is "" || ConfigSource.Find(file, variables) is null)
                result.AddError("specify a configuration file or a database URL, or set DATABASE_URL");
        });
    }

    internal ConfigSource Read(ParseResult parsed) => ConfigSource.Find(parsed.GetValue(_argument), variables)!;
}
