using System.Globalization;
using Dcp.Client;
using Dcp.Wire.Authentication;
using Npgsql;
using ChannelBinding = Npgsql.ChannelBinding;

namespace Dcp.Terminal;

/// <summary>Converts libpq's connection parameters to Npgsql's.</summary>
/// <param name="defaultDatabase">Default database; null for the user's name, as in libpq.</param>
/// <param name="defaultPort">Default port.</param>
internal sealed class PostgresUriSettings(string? defaultDatabase = null, int defaultPort = 5432)
{
    private const string KnownParameters =
        "host, port, dbname, user, password, passfile, sslmode, sslnegotiation, sslrootcert, sslcert, sslkey, sslpassword, channel_binding, connect_timeout, "
        + "require_auth, application_name, options, load_balance_hosts";

    /// <summary>The longest finite timeout that Npgsql accepts, in seconds.</summary>
    private const int MaxTimeoutSeconds = 1024;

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

    // Logging in through a pooler can be slow when the database is busy, and that should be measured rather than cut
    // short. Queries have no timeout.
    private readonly NpgsqlConnectionStringBuilder _settings = new()
    {
        SslMode = SslMode.Prefer,
        GssEncryptionMode = GssEncryptionMode.Disable,
        Timeout = 60,
        CommandTimeout = 0,
        Pooling = false,
        NoResetOnClose = true,
        Multiplexing = false,
        MaxAutoPrepare = 0,
    };

    private readonly OrderedDictionary<string, string> _parameters = new(StringComparer.Ordinal);
    private string[] _hosts = ["localhost"];
    private int[] _ports = [defaultPort];

    /// <summary>Npgsql's names for the methods of require_auth.</summary>
    public static IReadOnlyDictionary<string, AuthMethods> RequireAuthNames { get; } =
        new Dictionary<string, AuthMethods>
        {
            ["None"] = AuthMethods.NoPassword,
            ["Password"] = AuthMethods.Password,
            ["MD5"] = AuthMethods.Md5,
            ["ScramSHA256"] = AuthMethods.Scram,
        };

    /// <summary>Parameters that are accepted but have no effect, in the order given.</summary>
    public IList<string> IgnoredParameters { get; } = [];

    /// <summary>
    /// True if connections are distributed across the hosts (<c>load_balance_hosts=random</c>); false if all go to the
    /// first reachable host.
    /// </summary>
    public bool IsLoadBalanced { get; private set; }

    /// <summary>The hosts and their ports. Valid after <see cref="Build"/>.</summary>
    public IReadOnlyList<(string Host, int Port)> Hosts =>
        [.. _hosts.Select((host, i) => (host, _ports[_ports.Length == 1 ? 0 : i]))];

    /// <summary>Sets a parameter, which <see cref="Build"/> checks.</summary>
    public void Set(string name, string value) => _parameters[name] = value;

    private void Apply(string name, string value)
    {
        switch (name)
        {
            case "host":
                _hosts = value.Split(',');
                break;
            case "port":
                _ports =
                [
                    .. value
                        .Split(',')
                        .Select(item => item.Length == 0 ? defaultPort : ParseNumber(name, item, 1, 65535)),
                ];
                break;
            case "dbname":
                _settings.Database = value;
                break;
            case "user":
                _settings.Username = value;
                break;
            case "password":
                _settings.Password = value;
                break;
            case "passfile":
                _settings.Passfile = value;
                break;
            case "connect_timeout":
                _settings.Timeout = Math.Min(ParseNumber(name, value, 0, int.MaxValue), MaxTimeoutSeconds);
                break;
            case "application_name":
                _settings.ApplicationName = value;
                break;
            case "options":
                _settings.Options = value;
                break;
            case "load_balance_hosts":
                IsLoadBalanced = value switch
                {
                    "disable" => false,
                    "random" => true,
                    _ => throw InvalidValue(name, value, "disable or random"),
                };
                break;
            case var other when s_ignoredParameters.Contains(other):
                IgnoredParameters.Add(other);
                break;
            case var other when TrySetTls(other, value):
                break;
            default:
                throw new BadInputException($"unknown URI parameter '{name}'; supported parameters: {KnownParameters}");
        }
    }

    /// <summary>Returns false if this is not a TLS parameter.</summary>
    private bool TrySetTls(string name, string value)
    {
        switch (name)
        {
            case "sslmode":
                _settings.SslMode = ReadSslMode(value);
                break;
            case "sslnegotiation":
                _settings.SslNegotiation = value switch
                {
                    "postgres" => SslNegotiation.Postgres,
                    "direct" => SslNegotiation.Direct,
                    _ => throw InvalidValue(name, value, "postgres or direct"),
                };
                break;
            case "channel_binding":
                _settings.ChannelBinding = value switch
                {
                    "disable" => ChannelBinding.Disable,
                    "prefer" => ChannelBinding.Prefer,
                    "require" => ChannelBinding.Require,
                    _ => throw InvalidValue(name, value, "disable, prefer or require"),
                };
                break;
            case "sslrootcert":
                _settings.RootCertificate = value == LibpqSecurity.SystemAuthorities ? null : value;
                break;
            case "require_auth":
                _settings.RequireAuth = ReadRequireAuth(value);
                break;
            case "ssl_min_protocol_version":
                // Npgsql leaves the version to the system, whose minimum is 1.2.
                if (value.ToLowerInvariant() is not ("tlsv1" or "tlsv1.1" or "tlsv1.2"))
                    throw InvalidValue(name, value, "supported by this command");
                break;
            case "sslcert":
                _settings.SslCertificate = value;
                break;
            case "sslkey":
                _settings.SslKey = value;
                break;
            case "sslpassword":
                _settings.SslPassword = value;
                break;
            default:
                return false;
        }

        return true;
    }

    /// <summary>The settings for the first host.</summary>
    /// <param name="getVariable">Reads an environment variable, for libpq's defaults.</param>
    /// <exception cref="BadInputException">A parameter is unknown, invalid or in conflict with another.</exception>
    public NpgsqlConnectionStringBuilder Build(Func<string, string?> getVariable)
    {
        if (LibpqSecurity.Resolve(_parameters, getVariable) is { } error)
            throw new BadInputException(error);
        foreach (var (name, value) in _parameters)
            Apply(name, value);
        if (_ports.Length != 1 && _ports.Length != _hosts.Length)
            throw new BadInputException(
                $"the URI has {_ports.Length} ports for {_hosts.Length} hosts; specify one port, or one per host"
            );
        if (_hosts.Any(host => host.Length == 0))
            throw new BadInputException("the URI has an empty host name");
        if (_settings.SslMode == SslMode.VerifyCA && _settings.RootCertificate is null)
            throw new BadInputException(LibpqSecurity.MissingAuthorityError);
        (_settings.Host, _settings.Port) = Hosts[0];
        _settings.Username ??= Environment.UserName;
        _settings.Database ??= defaultDatabase ?? _settings.Username;
        return _settings;
    }

    private static int ParseNumber(string name, string value, int minimum, int maximum) =>
        int.TryParse(value, NumberStyles.None, CultureInfo.InvariantCulture, out var number)
        && number >= minimum
        && number <= maximum
            ? number
            : throw InvalidValue(name, value, $"a number from {minimum} to {maximum}");

    private static string ReadRequireAuth(string value) =>
        AuthPolicy.ParseMethods(value) is { } methods and not 0
            ? string.Join(',', RequireAuthNames.Where(pair => (methods & pair.Value) != 0).Select(pair => pair.Key))
            : throw InvalidValue("require_auth", value, $"a list of {AuthPolicy.MethodNames}");

    private static BadInputException InvalidValue(string name, string value, string allowed) =>
        new($"the URI's {name} '{value}' is not {allowed}");

    private static SslMode ReadSslMode(string value) =>
        value switch
        {
            "disable" => SslMode.Disable,
            "allow" => SslMode.Allow,
            "prefer" => SslMode.Prefer,
            "require" => SslMode.Require,
            "verify-ca" => SslMode.VerifyCA,
            "verify-full" => SslMode.VerifyFull,
            _ => throw InvalidValue("sslmode", value, "disable, allow, prefer, require, verify-ca or verify-full"),
        };
}
