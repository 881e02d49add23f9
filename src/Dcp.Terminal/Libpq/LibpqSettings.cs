using System.Globalization;
using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Dcp.Client;
using Dcp.Wire.Authentication;

namespace Dcp.Terminal;

/// <summary>The connection parameters of a command, checked and completed as libpq does it.</summary>
internal sealed partial class LibpqSettings
{
    private const string ConsoleDatabase = "pgbouncer";
    private const int ConsolePort = 6432;

    private const string KnownParameters =
        "host, port, dbname, user, password, passfile, sslmode, sslnegotiation, sslrootcert, sslcert, sslkey, "
        + "sslpassword, channel_binding, connect_timeout, require_auth, application_name, options, load_balance_hosts";

    private static readonly Dictionary<string, string[]> s_choicesByParameter = new(StringComparer.Ordinal)
    {
        ["sslmode"] = ["disable", "allow", "prefer", "require", "verify-ca", "verify-full"],
        ["sslnegotiation"] = ["postgres", "direct"],
        ["channel_binding"] = ["disable", "prefer", "require"],
        ["load_balance_hosts"] = ["disable", "random"],
        ["target_session_attrs"] = ["any", "read-write", "read-only", "primary", "standby", "prefer-standby"],
    };

    /// <summary>
    /// libpq's other parameters, then those that Supabase and Vercel add for Prisma and node-postgres.
    /// </summary>
    private static readonly HashSet<string> s_ignoredParameters =
    [
        "client_encoding",
        "fallback_application_name",
        "gssdelegation",
        "gssencmode",
        "gsslib",
        "hostaddr",
        "keepalives",
        "keepalives_count",
        "keepalives_idle",
        "keepalives_interval",
        "krbsrvname",
        "max_protocol_version",
        "min_protocol_version",
        "replication",
        "ssl_max_protocol_version",
        "sslcompression",
        "sslkeylogfile",
        "sslsni",
        "target_session_attrs",
        "tcp_user_timeout",
        "connection_limit",
        "pgbouncer",
        "pool_timeout",
        "supa",
        "uselibpqcompat",
    ];

    private readonly OrderedDictionary<string, string> _parameters = new(StringComparer.Ordinal);

    /// <param name="defaultDatabase">Null for the user's name, as in libpq.</param>
    private LibpqSettings(
        IEnumerable<KeyValuePair<string, string>> parameters,
        Func<string, string?> getVariable,
        string? defaultDatabase,
        int defaultPort
    )
    {
        foreach (var (name, value) in parameters)
            _parameters[name] = value;
        if (LibpqSecurity.Resolve(_parameters, getVariable) is { } error)
            throw new BadInputException(error);
        foreach (var (name, value) in _parameters)
            Check(name, value);
        Hosts = ReadHosts(defaultPort);
        if (SslMode == "verify-ca" && RootCertificate is null)
            throw new BadInputException(LibpqSecurity.MissingAuthorityError);
        User = this["user"] ?? Environment.UserName;
        Database = this["dbname"] ?? defaultDatabase ?? User;
    }

    /// <summary>All parameters by libpq's names, including those from the environment.</summary>
    public IReadOnlyDictionary<string, string> Parameters => _parameters;

    /// <summary>The hosts and their ports; never empty.</summary>
    public IReadOnlyList<(string Host, int Port)> Hosts { get; }

    public string User { get; set; }

    public string Database { get; }

    public string SslMode => this["sslmode"] ?? "prefer";

    /// <summary>Null for the system's trust store.</summary>
    public string? RootCertificate =>
        this["sslrootcert"] is var file and not LibpqSecurity.SystemAuthorities ? file : null;

    /// <summary>Parameters that are accepted but have no effect, in the order given.</summary>
    public IReadOnlyList<string> IgnoredParameters => [.. _parameters.Keys.Where(s_ignoredParameters.Contains)];

    public AuthPolicy AuthPolicy =>
        new(
            this["require_auth"] is { } names ? AuthPolicy.ParseMethods(names)!.Value : AuthMethods.All,
            this["channel_binding"] == "require" ? ChannelBindingMode.Require : ChannelBindingMode.Prefer
        );

    /// <summary>A parameter by libpq's name; null if it is not set.</summary>
    public string? this[string name] => _parameters.GetValueOrDefault(name);

    /// <summary>A numeric parameter; null if it is not set.</summary>
    /// <exception cref="BadInputException">The value is not a number from 0 to the maximum.</exception>
    public int? GetNumber(string name, int maximum) =>
        this[name] is { } value ? ParseNumber(name, value, 0, maximum) : null;

    /// <summary>The settings for an admin console, with the console's default database and port.</summary>
    /// <param name="getVariable">Reads an environment variable, for libpq's defaults.</param>
    /// <exception cref="BadInputException">A parameter is unknown, invalid or in conflict with another.</exception>
    public static LibpqSettings ForConsole(
        IEnumerable<KeyValuePair<string, string>> parameters,
        Func<string, string?> getVariable
    ) => new(parameters, getVariable, ConsoleDatabase, ConsolePort);

    /// <param name="isConsole">Use the console's default database and port.</param>
    /// <exception cref="BadInputException">The URI is invalid. The message omits the password.</exception>
    public static (LibpqSettings Settings, string WithoutPassword) ParseUri(string text, bool isConsole)
    {
        var (database, port) = isConsole ? (ConsoleDatabase, ConsolePort) : (null, 5432);
        if (LibpqUrl.Parse(text, port) is not { IsPostgres: true } url)
            throw new BadInputException(
                "the URI must begin with postgresql://, as in postgresql://user:password@host:5432/database"
            );
        if (url.HasUnclosedBracket)
            throw new BadInputException("missing ']' in the URI's host");
        // The parser keeps an invalid escape as it is, but libpq rejects it.
        if (InvalidEscapeRegex().IsMatch(text))
            throw new BadInputException("'%' in the URI must be followed by two hexadecimal digits");
        // The default user and certificate are meant for the database. A console might reject them.
        if (!isConsole)
        {
            LibpqLogin login = new(url.Parameters, LibpqLogin.GetProcessVariable);
            foreach (var (name, value) in login.FindCertificate().Append(("user", login.User)))
                url.Parameters[name] = value;
        }

        LibpqSettings settings = new(url.Parameters, LibpqLogin.GetProcessVariable, database, port);
        // For a console, PGPORT and PGDATABASE usually mean the database behind it.
        if (!isConsole)
            LibpqDestination.Check(settings, LibpqLogin.GetProcessVariable);
        return (settings, url.WithoutPassword);
    }

    /// <summary>The settings with which a <see cref="SimpleQueryClient"/> connects to the first host.</summary>
    /// <param name="applicationName">Default application name.</param>
    public SimpleQuerySettings ToQuerySettings(string applicationName)
    {
        var (host, port) = Hosts[0];
        EndPoint endPoint =
            host[0] is '/' or '@' ? SimpleQuerySettings.CreateUnixEndPoint($"{host}/.s.PGSQL.{port}")
            : IPAddress.TryParse(host, out var address) ? new IPEndPoint(address, port)
            : new DnsEndPoint(host, port);
        return new(endPoint, User, Database, this["password"], this["application_name"] ?? applicationName)
        {
            Encrypt =
                endPoint is UnixDomainSocketEndPoint
                    ? null
                    : new ClientEncryption(
                        Hosts[0].Host,
                        SslMode,
                        RootCertificate,
                        this["sslcert"],
                        this["sslkey"]
                    ).NegotiateAsync,
            AuthPolicy = AuthPolicy,
        };
    }

    private static void Check(string name, string value)
    {
        if (s_choicesByParameter.TryGetValue(name, out var choices) && !choices.Contains(value))
            throw InvalidValue(name, value, $"{string.Join(", ", choices[..^1])} or {choices[^1]}");
        switch (name)
        {
            case "connect_timeout":
                ParseNumber(name, value, 0, int.MaxValue);
                break;
            case "require_auth" when AuthPolicy.ParseMethods(value) is null or 0:
                throw InvalidValue(name, value, $"a list of {AuthPolicy.MethodNames}");
            case "ssl_min_protocol_version":
                // .NET leaves the version to the system, whose minimum is 1.2.
                if (value.ToLowerInvariant() is not ("tlsv1" or "tlsv1.1" or "tlsv1.2"))
                    throw InvalidValue(name, value, "supported by this command");
                break;
            case var _ when !KnownParameters.Split(", ").Contains(name) && !s_ignoredParameters.Contains(name):
                throw new BadInputException($"unknown URI parameter '{name}'; supported parameters: {KnownParameters}");
        }
    }

    private (string Host, int Port)[] ReadHosts(int defaultPort)
    {
        var hosts = (this["host"] ?? this["hostaddr"] ?? "localhost").Split(',');
        var ports = Array.ConvertAll((this["port"] ?? "").Split(','), port =>
            port.Length == 0 ? defaultPort : ParseNumber("port", port, 1, 65535)
        );
        if (ports.Length != 1 && ports.Length != hosts.Length)
            throw new BadInputException(
                $"the URI has {ports.Length} ports for {hosts.Length} hosts; specify one port, or one per host"
            );
        if (hosts.Contains(""))
            throw new BadInputException("the URI has an empty host name");
        return [.. hosts.Select((host, i) => (host, ports[ports.Length == 1 ? 0 : i]))];
    }

    private static int ParseNumber(string name, string value, int minimum, int maximum) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number >= minimum
        && number <= maximum
            ? number
            : throw InvalidValue(name, value, $"a number from {minimum} to {maximum}");

    private static BadInputException InvalidValue(string name, string value, string allowed) =>
        new($"the URI's {name} '{value}' is not {allowed}");

    [GeneratedRegex("%(?![0-9A-Fa-f]{2})")]
    private static partial Regex InvalidEscapeRegex();
}
