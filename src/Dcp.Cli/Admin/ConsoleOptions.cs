using System.CommandLine;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Config.Ini;
using Dcp.Terminal;

namespace Dcp.Cli.Admin;

/// <summary>
/// The options that select a console: <c>CONNINFO</c> as for libpq (a URI, or key=value pairs), or <c>--config
/// FILE</c>, the file of a dcp on this host, which is reached through its Unix socket. Without either,
/// <see cref="LocalPoolerSearch"/> chooses.
/// </summary>
internal sealed class ConsoleOptions(string applicationName)
{
    private const string PasswordVariable = "PGPASSWORD";

    internal Argument<string[]> Arguments { get; init; } =
        new("CONNINFO")
        {
            Description =
                "The admin console: postgresql://admin@host:6432 or 'host=... port=... user=...'. Omit for a local "
                + "dcp that was started with a URL, with /etc/dcp/dcp.ini, or with the file in --config.",
            Arity = ArgumentArity.ZeroOrMore,
        };

    internal Option<string?> ConfigOption { get; } =
        new("--config", "-c")
        {
            Description = "Connect to the local dcp that uses this configuration file, over its Unix socket.",
        };

    internal Option<string?> UserOption { get; } =
        new("--user", "-u")
        {
            Description =
                "Console user. For a local dcp, defaults to 'pgbouncer', which needs no password if you run as dcp's "
                + "operating system user.",
        };

    /// <summary>Returns the console's connection settings and the remaining arguments.</summary>
    /// <exception cref="BadInputException">The console's address is invalid or missing.</exception>
    /// <exception cref="InvalidDataException">Errors in the file leave the address unknown.</exception>
    internal async Task<(SimpleQuerySettings Console, string[] Arguments)> ReadAsync(
        ParseResult parsed,
        CancellationToken cancellation
    )
    {
        var words = parsed.GetValue(Arguments) ?? [];
        var user = parsed.GetValue(UserOption);
        var warningWriter = parsed.InvocationConfiguration.Error;
        var variables = EnvironmentVariables.FromProcess();
        var file = parsed.GetValue(ConfigOption);
        var hasConnInfo =
            words is [var first, ..] && (first.Contains('=') || first.Contains("://", StringComparison.Ordinal));
        if (file is not null || !hasConnInfo)
        {
            LocalPoolerSearch search = new(pooler => GetLogin(pooler, TextWriter.Null), warningWriter);
            var local = file is null
                ? await search.FindAsync(variables, cancellation)
                : LocalPooler.Load(ConfigSource.Find(file, variables)!, warningWriter);
            return (GetLogin(local, warningWriter), words);
        }

        var settings = ParseConnectionString(words[0]);
        if (settings.IgnoredParameters is [_, ..] ignoredParameters)
            warningWriter.WriteLine($"dcp: ignored connection parameters: {string.Join(", ", ignoredParameters)}");
        if (user is not null)
            settings.User = user;
        return (WithPassword(settings, warningWriter), words[1..]);

        SimpleQuerySettings GetLogin(LocalPooler pooler, TextWriter warnings)
        {
            var console = pooler.GetConsole(user);

            // After 'dcp serve URL', the default user needs no password, and PGPASSWORD is meant for the database.
            var needsNoPassword = user is null && pooler.Source.File is null && !variables.IsInContainer;
            return needsNoPassword ? console.ToQuerySettings(applicationName) : WithPassword(console, warnings);
        }
    }

    /// <summary>As <see cref="ReadAsync"/>, for a command without arguments of its own.</summary>
    internal async Task<SimpleQuerySettings> ReadAloneAsync(ParseResult parsed, CancellationToken cancellation)
    {
        var (console, extraWords) = await ReadAsync(parsed, cancellation);
        return extraWords is [var first, ..]
            ? throw new BadInputException($"unexpected argument '{ConnectionStrings.HidePasswords(first)}'")
            : console;
    }

    private static LibpqSettings ParseConnectionString(string text)
    {
        if (text.Contains("://", StringComparison.Ordinal))
            return LibpqSettings.ParseUri(text, isConsole: true).Settings;
        var pairs = PairReader.Read(text, out var error);
        return error is null
            ? LibpqSettings.ForConsole(pairs, Environment.GetEnvironmentVariable)
            : throw new BadInputException($"invalid connection string: {error}");
    }

    /// <summary>
    /// Finds the password in the same places as libpq, and in the same order: the command line, the environment, the
    /// password file.
    /// </summary>
    private SimpleQuerySettings WithPassword(LibpqSettings settings, TextWriter warningWriter)
    {
        var console = settings.ToQuerySettings(applicationName);
        if (string.IsNullOrEmpty(console.Password))
            console = console with { Password = Environment.GetEnvironmentVariable(PasswordVariable) };
        if (
            !string.IsNullOrEmpty(console.Password)
            || PasswordFile.GetPath(settings["passfile"], LibpqLogin.GetProcessVariable) is not { } path
        )
            return console;
        var (host, port) = settings.Hosts[0];
        var password = PasswordFile.Find(path, host, port, settings.Database, settings.User, warning =>
            warningWriter.WriteLine($"dcp: {ResultFormatter.Sanitize(warning)}")
        );
        return console with { Password = password, PasswordFilePath = password is null ? null : path };
    }
}
