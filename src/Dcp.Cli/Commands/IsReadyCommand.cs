using System.CommandLine;
using System.Net;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Config.Ini;

namespace Dcp.Cli.Commands;

/// <summary>
/// The command line if the program is called <c>pg_isready</c>, as it is in the container image, because health checks
/// written for PgBouncer's images call it. Options, output and exit codes are those of PostgreSQL's program.
/// </summary>
internal sealed class IsReadyCommand(EnvironmentVariables variables)
{
    internal const string Name = "pg_isready";

    /// <summary>The exit code for invalid parameters.</summary>
    private const int NoAttemptExitCode = 3;

    private readonly Option<string?> _hostOption = new("--host", "-h") { Description = "Host or socket directory." };
    private readonly Option<string?> _portOption = new("--port", "-p") { Description = "Port." };
    private readonly Option<string?> _userOption = new("--username", "-U") { Description = "User." };
    private readonly Option<string?> _databaseOption = new("--dbname", "-d")
    {
        Description = "Database name or connection string.",
    };
    private readonly Option<bool> _quietOption = new("--quiet", "-q") { Description = "Print nothing." };
    private readonly Option<ushort> _timeoutOption = new("--timeout", "-t")
    {
        Description = "Seconds to wait; 0 disables the timeout.",
        DefaultValueFactory = _ => 3,
    };

    internal async Task<int> RunAsync(string[] args, TextWriter output, TextWriter errorWriter)
    {
        // Not a RootCommand, which would take -h for help.
        Command command = new(Name)
        {
            _hostOption,
            _portOption,
            _userOption,
            _databaseOption,
            _quietOption,
            _timeoutOption,
        };
        var parsed = command.Parse(args);
        var parameters = parsed.Errors.Count == 0 ? GetParameters(parsed) : null;
        if (parameters is null || !ushort.TryParse(parameters["port"], out var port) || port == 0)
        {
            await errorWriter.WriteLineAsync(
                $"usage: {Name} [-h HOST] [-p PORT] [-U USER] [-d DATABASE] [-t SECONDS] [-q]"
            );
            return NoAttemptExitCode;
        }

        Target target = new(parameters["host"], port);
        var endPoint = (EndPoint?)target.SocketEndPoint ?? new DnsEndPoint(target.Host, port);
        var timeoutSeconds = parsed.GetValue(_timeoutOption);
        var (status, _) = await Ping.ProbeAsync(
            new SimpleQuerySettings(
                endPoint,
                parameters["user"],
                parameters.GetValueOrDefault("dbname", parameters["user"]),
                null,
                Name
            ),
            timeoutSeconds == 0 ? Timeout.InfiniteTimeSpan : TimeSpan.FromSeconds(timeoutSeconds)
        );
        var text = status switch
        {
            Ping.Status.Accepting => "accepting connections",
            Ping.Status.Rejecting => "rejecting connections",
            _ => "no response",
        };
        if (!parsed.GetValue(_quietOption))
            await output.WriteLineAsync($"{target.Host}:{port} - {text}");
        return (int)status;
    }

    /// <summary>The parameters by libpq's names; null if a connection string is invalid.</summary>
    private Dictionary<string, string>? GetParameters(ParseResult parsed)
    {
        Dictionary<string, string> parameters = new(StringComparer.Ordinal)
        {
            ["host"] = GetOptionOrVariable(_hostOption, "PGHOST") ?? "localhost",
            ["port"] = GetOptionOrVariable(_portOption, "PGPORT") ?? "5432",
            ["user"] = GetOptionOrVariable(_userOption, "PGUSER") ?? "postgres",
        };
        if (GetOptionOrVariable(_databaseOption, "PGDATABASE") is not { } database)
            return parameters;
        if (ParseDatabaseOption(database) is not { } pairs)
            return null;
        foreach (var (key, value) in pairs)
            parameters[key] = value;
        return parameters;

        string? GetOptionOrVariable(Option<string?> option, string variable) =>
            new[] { parsed.GetValue(option), variables[variable] }.FirstOrDefault(text => !string.IsNullOrEmpty(text));
    }

    private static IEnumerable<KeyValuePair<string, string>>? ParseDatabaseOption(string database)
    {
        if (database.Contains("://", StringComparison.Ordinal))
            return DatabaseUrl.Parse(new Variable(database, default), new ProblemList())?.Parameters;
        if (!database.Contains('='))
            return [new("dbname", database)];
        var pairs = PairReader.Read(database, out var error);
        return error is null ? pairs : null;
    }
}
