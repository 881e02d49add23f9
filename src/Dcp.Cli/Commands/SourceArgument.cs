using System.CommandLine;
using Dcp.Server.Config;

namespace Dcp.Cli.Commands;

/// <summary>The argument that names a configuration: a file, a URL, or nothing if variables describe one.</summary>
internal sealed class SourceArgument(string name, EnvironmentVariables variables)
{
    private readonly FileArgument _file = new(
        name,
        $"A file in pgbouncer.ini format, or a database URL ({DatabaseUrl.ExpectedFormat}). If omitted, dcp reads "
            + "DATABASE_URL. See 'dcp help environment'."
    );

    internal void AddTo(Command command, bool isRequired = true) => _file.AddTo(command, file => file is not null
            && variables.HasAny(EnvironmentVariables.UrlArgumentsVariable)
                ? "specify either a configuration file or a URL, not both"
            : file is "" || (isRequired && ConfigSource.Find(file, variables) is null)
                ? "specify a configuration file or a database URL, or set DATABASE_URL"
            : null);

    /// <summary>The command line has a file or a URL.</summary>
    internal bool IsSpecified(ParseResult parsed) =>
        _file.Read(parsed) is not null || variables.HasAny(EnvironmentVariables.UrlArgumentsVariable);

    /// <summary>Null if the source is optional and missing.</summary>
    internal ConfigSource? Find(ParseResult parsed) => ConfigSource.Find(_file.Read(parsed), variables);

    internal ConfigSource Read(ParseResult parsed) => Find(parsed)!;
}
