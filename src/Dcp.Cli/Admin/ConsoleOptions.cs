using System.CommandLine;
using Dcp.Client;
using Dcp.Server.Config;
using Dcp.Server.Config.Ini;
using Dcp.Terminal;
using Npgsql;

namespace Dcp.Cli.Admin;

/// <summary>
/// The options that select a console: <c>CONNINFO</c> as for libpq (a URI, or key=value pairs), or <c>--config
/// FILE</c>, the file of a dcp on this host, which is reached through its Unix socket.
/// </summary>
internal sealed class ConsoleOptions(string applicationName)
{
    private const string PasswordVariable = "PGPASSWORD";

    internal Argument<string[]> Words { get; init; } =
        new("CONNINFO")
        {
            Description =
                "The admin console: postgresql://admin@host:6432 or 'host=... port=... user=...'. Omit with --config.",
            Arity = ArgumentArity.ZeroOrMore,
        };

    internal Option<string?> Config { get; } =
        new("--config", "-c")
        {
            Description = "Connect to the local dcp that uses this configuration file, over its Unix socket.",
        };

    internal Option<string?> User { get; } =
        new("--user", "-u")
        {
            Description =
                "Console user. With --config, defaults to 'pgbouncer', which needs no password if you run as dcp's "
                + "operating system user.",
        };

    /// <summary>The console, and the remaining words of the command line.</summary>
    /// <exception cref="BadInputException">The console's address is invalid or missing.</exception>
    /// <exception cref="InvalidDataException">The file has errors.</exception>
    internal (SimpleQuerySettings Console, string[] Words) Read(ParseResult parsed)
    {
        var words = parsed.GetValue(Words) ?? [];
        var user = parsed.GetValue(User);
        var warnings = parsed.InvocationConfiguration.Error;
        var variables = EnvironmentVariables.FromProcess();
        if (parsed.GetValue(Config) is { } file)
            return (WithPassword(FromConfig(ConfigSource.Find(file, variables)!, user), warnings), words);
        var hasConnInfo =
            words is [var first, ..] && (first.Contains('=') || first.Contains("://", StringComparison.Ordinal));
        // A container runs one dcp, so look for the configuration where 'dcp serve' does.
        if (!hasConnInfo && variables.IsInContainer)
            return (WithPassword(FromConfig(ConfigSource.Find(null, variables)!, user), warnings), words);
        if (!hasConnInfo)
            throw new BadInputException(
                "specify the console first: postgresql://admin@127.0.0.1:6432, 'host=127.0.0.1 port=6432 user=admin', "
                    + "or --config FILE"
            );
        var settings = ParseConnectionString(words[0], out var ignored);
        if (ignored.Any())
            warnings.WriteLine($"dcp: ignored connection parameters: {string.Join(", ", ignored)}");
        if (user is not null)
            settings.Username = user;
        return (WithPassword(settings, warnings), words[1..]);
    }

    /// <summary>
    /// The console of the dcp with this configuration, without a password. By TCP if its Unix socket is missing, as in
    /// a container whose files are read-only.
    /// </summary>
    /// <exception cref="InvalidDataException">The configuration has errors.</exception>
    internal static SimpleQuerySettings GetConnectionSettings(ConfigSource source, string applicationName)
    {
        var pooler = Load(source);
        if (
            pooler.ListenAddr.Names.Count > 0
            && !Path.Exists(Target.GetSocketPath(pooler.UnixSocketDir, pooler.ListenPort))
        )
            pooler = pooler with { UnixSocketDir = "" };
        return ClientSettings.From(FromConfig(pooler, source.Name, null), applicationName);
    }

    private static NpgsqlConnectionStringBuilder ParseConnectionString(string text, out IEnumerable<string> ignored)
    {
        if (text.Contains("://", StringComparison.Ordinal))
        {
            var uri = PostgresUri.ParseConsole(text);
            ignored = uri.IgnoredParameters;
            return uri.Settings;
        }

        var pairs = PairReader.Read(text, out var error);
        if (error is not null)
            throw new BadInputException($"invalid connection string: {error}");
        var settings = PostgresUri.ConsoleSettings();
        foreach (var (name, value) in pairs)
            settings.Set(name, value);
        ignored = settings.IgnoredParameters;
        return settings.Build(Environment.GetEnvironmentVariable);
    }

    private static PoolerSettings Load(ConfigSource source)
    {
        var (pooler, problems) = ConfigLoader.LoadSettings(source);
        return pooler
            ?? throw new InvalidDataException(
                string.Join("\ndcp: ", problems.Where(problem => problem.Severity == ProblemSeverity.Error))
            );
    }

    private static NpgsqlConnectionStringBuilder FromConfig(ConfigSource source, string? user) =>
        FromConfig(Load(source), source.Name, user);

    private static NpgsqlConnectionStringBuilder FromConfig(PoolerSettings pooler, string file, string? user)
    {
        var settings = PostgresUri.ConsoleSettings();
        settings.Set("port", pooler.ListenPort.ToString(System.Globalization.CultureInfo.InvariantCulture));
        settings.Set("user", user ?? DcpConfig.ConsoleDatabase);
        settings.Set(
            "host",
            pooler.UnixSocketDir.Length > 0
                ? FindSocketDirectory(pooler, file)
                : ChooseLocalAddress(pooler.ListenAddr.Names)
        );

        // libpq's variables are meant for the database, not for the local dcp.
        return settings.Build(_ => null);
    }

    /// <summary>
    /// A relative directory starts at dcp's working directory, which may differ from this process's. The next best
    /// guess is the file's directory.
    /// </summary>
    private static string FindSocketDirectory(PoolerSettings pooler, string file)
    {
        var configuredDirectory = pooler.UnixSocketDir;
        if (configuredDirectory[0] is '/' or '@')
            return configuredDirectory;
        var inWorkingDirectory = Path.GetFullPath(configuredDirectory);
        var nextToConfig = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, configuredDirectory);
        return !Path.Exists(GetSocketPath(inWorkingDirectory)) && Path.Exists(GetSocketPath(nextToConfig))
            ? nextToConfig
            : inWorkingDirectory;

        string GetSocketPath(string directory) =>
            Path.Combine(
                directory,
                string.Create(System.Globalization.CultureInfo.InvariantCulture, $".s.PGSQL.{pooler.ListenPort}")
            );
    }

    private static string ChooseLocalAddress(IReadOnlyList<string> listenAddresses) =>
        listenAddresses switch
        {
            [] => throw new BadInputException(
                "cannot reach the console: the configuration sets neither unix_socket_dir nor listen_addr"
            ),
            ["*" or "0.0.0.0", ..] => "127.0.0.1",
            ["::", ..] => "::1",
            [var first, ..] => first,
        };

    /// <summary>
    /// Finds the password in the same places as libpq, and in the same order: the command line, the environment, the
    /// password file.
    /// </summary>
    private SimpleQuerySettings WithPassword(NpgsqlConnectionStringBuilder settings, TextWriter warnings)
    {
        if (string.IsNullOrEmpty(settings.Password))
            settings.Password = Environment.GetEnvironmentVariable(PasswordVariable);
        if (!string.IsNullOrEmpty(settings.Password) || PasswordFile.GetPath(settings) is not { } path)
            return ClientSettings.From(settings, applicationName);
        settings.Password = PasswordFile.Find(path, settings, warning =>
            warnings.WriteLine($"dcp: {ResultFormatter.Sanitize(warning)}")
        );
        return ClientSettings.From(settings, applicationName) with
        {
            PasswordFilePath = settings.Password is null ? null : path,
        };
    }
}
