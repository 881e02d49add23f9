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
        var variables = EnvironmentVariables.OfProcess();
        if (parsed.GetValue(Config) is { } file)
            return (WithPassword(Of(ConfigSource.Find(file, variables)!, user), warnings), words);
        var isNamed =
            words is [var first, ..] && (first.Contains('=') || first.Contains("://", StringComparison.Ordinal));
        // A container has one dcp, whose configuration this process finds in the same way.
        if (!isNamed && variables.IsInContainer)
            return (WithPassword(Of(ConfigSource.Find(null, variables)!, user), warnings), words);
        if (!isNamed)
            throw new BadInputException(
                "specify the console first: postgresql://admin@127.0.0.1:6432, 'host=127.0.0.1 port=6432 user=admin', "
                    + "or --config FILE"
            );
        var settings = OfText(words[0]);
        if (user is not null)
            settings.Username = user;
        return (WithPassword(settings, warnings), words[1..]);
    }

    /// <summary>
    /// The console of the dcp with this configuration, without a password. By TCP if its Unix socket is missing, as in
    /// a container whose files are read-only.
    /// </summary>
    /// <exception cref="InvalidDataException">The configuration has errors.</exception>
    internal static SimpleQuerySettings AddressOf(ConfigSource source, string applicationName)
    {
        var pooler = Load(source);
        if (
            pooler.ListenAddr.Names.Count > 0
            && !Path.Exists(Target.SocketPathOf(pooler.UnixSocketDir, pooler.ListenPort))
        )
            pooler = pooler with { UnixSocketDir = "" };
        return ClientSettings.From(Of(pooler, source.Name, null), applicationName);
    }

    private static NpgsqlConnectionStringBuilder OfText(string text)
    {
        if (text.Contains("://", StringComparison.Ordinal))
            return PostgresUri.ParseConsole(text).Settings;
        var pairs = PairReader.Read(text, out var wrong);
        if (wrong is not null)
            throw new BadInputException($"invalid connection string: {wrong}");
        var settings = PostgresUri.ConsoleSettings();
        foreach (var (name, value) in pairs)
            settings.Set(name, value);
        return settings.Build();
    }

    private static PoolerSettings Load(ConfigSource source)
    {
        var (pooler, problems) = ConfigLoader.LoadSettings(source);
        return pooler
            ?? throw new InvalidDataException(
                string.Join("\ndcp: ", problems.Where(problem => problem.Severity == ProblemSeverity.Error))
            );
    }

    private static NpgsqlConnectionStringBuilder Of(ConfigSource source, string? user) =>
        Of(Load(source), source.Name, user);

    private static NpgsqlConnectionStringBuilder Of(PoolerSettings pooler, string file, string? user)
    {
        var settings = PostgresUri.ConsoleSettings();
        settings.Set("port", pooler.ListenPort.ToString(System.Globalization.CultureInfo.InvariantCulture));
        settings.Set("user", user ?? DcpConfig.ConsoleDatabase);
        settings.Set(
            "host",
            pooler.UnixSocketDir.Length > 0 ? SocketDirectory(pooler, file) : OwnAddress(pooler.ListenAddr.Names)
        );
        return settings.Build();
    }

    /// <summary>
    /// A relative directory starts at dcp's working directory, which may differ from this process's. The next best
    /// guess is the file's directory.
    /// </summary>
    private static string SocketDirectory(PoolerSettings pooler, string file)
    {
        var written = pooler.UnixSocketDir;
        if (written[0] is '/' or '@')
            return written;
        var here = Path.GetFullPath(written);
        var beside = Path.Combine(Path.GetDirectoryName(Path.GetFullPath(file))!, written);
        return !Path.Exists(SocketIn(here)) && Path.Exists(SocketIn(beside)) ? beside : here;

        string SocketIn(string directory) =>
            Path.Combine(
                directory,
                string.Create(System.Globalization.CultureInfo.InvariantCulture, $".s.PGSQL.{pooler.ListenPort}")
            );
    }

    private static string OwnAddress(IReadOnlyList<string> listen) =>
        listen switch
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
        if (!string.IsNullOrEmpty(settings.Password) || PasswordFile.PathFor(settings) is not { } path)
            return ClientSettings.From(settings, applicationName);
        settings.Password = PasswordFile.Find(path, settings, warning =>
            warnings.WriteLine($"dcp: {AnswerText.Printable(warning)}")
        );
        return ClientSettings.From(settings, applicationName) with
        {
            PasswordFrom = settings.Password is null ? null : path,
        };
    }
}
