using System.Collections.Concurrent;
using System.Net;
using Dcp.Client;
using Dcp.Terminal;
using Dcp.Wire.Authentication;
using Dcp.Workload.Connections;
using Npgsql;
using ChannelBinding = Npgsql.ChannelBinding;

namespace Dcp.Workload;

/// <summary>
/// A libpq connection URI, with Npgsql's settings for it. It may list several hosts, which <c>load_balance_hosts</c>
/// balances connections across.
/// </summary>
internal sealed class PostgresUri
{
    /// <summary>The longest finite timeout that Npgsql accepts, in seconds.</summary>
    private const int MaxTimeoutSeconds = 1024;

    /// <summary>Npgsql's names for the methods of require_auth.</summary>
    private static readonly (AuthMethods Method, string Name)[] s_authMethodNames =
    [
        (AuthMethods.NoPassword, "None"),
        (AuthMethods.Password, "Password"),
        (AuthMethods.Md5, "MD5"),
        (AuthMethods.Scram, "ScramSHA256"),
    ];

    /// <summary>Parameters that work for a database, but not for a console.</summary>
    private static readonly string[] s_databaseParameters =
    [
        "hostaddr",
        "keepalives",
        "keepalives_count",
        "keepalives_idle",
        "keepalives_interval",
        "target_session_attrs",
        "tcp_user_timeout",
    ];

    /// <summary>A command parses its URI many times.</summary>
    private static readonly ConcurrentDictionary<string, bool> s_shownWarnings = new(StringComparer.Ordinal);

    private PostgresUri(string uri, bool isConsole)
    {
        (Libpq, WithoutPassword) = LibpqSettings.ParseUri(uri, isConsole);
        KeepAlive = KeepAlive.From(Libpq);
        Addresses = ReadAddresses(Libpq);
        IgnoredParameters = [.. Libpq.IgnoredParameters.Except(isConsole ? [] : s_databaseParameters)];
        Settings = ToNpgsql(Libpq, KeepAlive);
    }

    public LibpqSettings Libpq { get; }

    /// <summary>The URI without its passwords, which is safe to display and store.</summary>
    public string WithoutPassword { get; }

    /// <summary>
    /// Npgsql's settings for the first host. Pooling is off, so that each workload connection is a physical one.
    /// </summary>
    public NpgsqlConnectionStringBuilder Settings { get; }

    /// <summary>The database, hosts and user, including the parts that the URI leaves to their defaults.</summary>
    public string Destination =>
        $"database \"{Libpq.Database}\" on {string.Join(", ", Addresses.Zip(Hosts, (address, host) => $"{address} port {host.Port}"))} "
        + $"as user \"{Libpq.User}\"";

    /// <inheritdoc cref="LibpqSettings.Hosts"/>
    public IReadOnlyList<(string Host, int Port)> Hosts => Libpq.Hosts;

    /// <summary>The address to connect to for each host: its <c>hostaddr</c>, or else its name.</summary>
    public IReadOnlyList<string> Addresses { get; }

    public KeepAlive KeepAlive { get; }

    /// <summary>The kind of server to accept, as in libpq's <c>target_session_attrs</c>.</summary>
    public string SessionKind => Libpq["target_session_attrs"] ?? "any";

    /// <summary>
    /// True if connections are distributed round-robin; false if all go to the first reachable host.
    /// </summary>
    public bool IsLoadBalanced => Libpq["load_balance_hosts"] == "random";

    /// <inheritdoc cref="LibpqSettings.IgnoredParameters"/>
    public IReadOnlyList<string> IgnoredParameters { get; }

    /// <summary>The sslmode, in libpq's spelling.</summary>
    public string TlsMode => Libpq.SslMode;

    /// <summary>A parameter by libpq's name; null if it is not set.</summary>
    public string? this[string name] => Libpq[name];

    /// <exception cref="BadInputException">The URI is invalid. The message omits the password.</exception>
    public static PostgresUri Parse(string uri) => new(uri, isConsole: false);

    /// <summary>Parses the URI of an admin console, with the console's default database and port.</summary>
    public static PostgresUri ParseConsole(string uri) => new(uri, isConsole: true);

    /// <summary>A host's password from the URI, the environment or the password file; null if there is none.</summary>
    public string? FindPassword(string host, int port) =>
        new LibpqLogin(Libpq.Parameters, LibpqLogin.GetProcessVariable).FindPassword(host, port, WarnOnce);

    /// <summary>
    /// The parameters with which a pooler makes the same connections as the workloads, whatever its environment and
    /// working directory.
    /// </summary>
    /// <exception cref="BadInputException">A pooler cannot use this URI.</exception>
    public Dictionary<string, string> GetPoolerParameters()
    {
        if (this["sslpassword"] is not null)
            throw new BadInputException("the pooler does not support sslpassword; use a key without a password");
        var parameters = Libpq.Parameters.ExceptBy(IgnoredParameters, pair => pair.Key).ToDictionary();
        parameters["dbname"] = Libpq.Database;
        parameters["host"] = string.Join(',', Hosts.Select(host => host.Host));
        parameters["port"] = string.Join(',', Hosts.Select(host => host.Port));
        if (new LibpqLogin(parameters, LibpqLogin.GetProcessVariable).FindCommonPassword(WarnOnce) is { } password)
            parameters["password"] = password;

        // An entry has no hostaddr, and only verify-full needs the names.
        if (TlsMode != "verify-full")
            parameters["host"] = string.Join(',', Addresses);

        // The workloads spread their connections evenly, which a small pool would not do at random.
        parameters["load_balance_hosts"] = IsLoadBalanced ? "leastconn" : "first";
        foreach (var name in (string[])["sslrootcert", "sslcert", "sslkey"])
        {
            if (this[name] is { } file and not LibpqSecurity.SystemAuthorities)
                parameters[name] = Path.GetFullPath(file);
        }

        if (this["sslcert"] is null)
            parameters.Remove("sslkey");
        return parameters.Values.Any(value => value.Any(char.IsControl))
            ? throw new BadInputException("the URI or its password contains a control character")
            : parameters;
    }

    private static void WarnOnce(string warning)
    {
        if (s_shownWarnings.TryAdd(warning, true))
            Console.Error.WriteLine($"dcp: {warning}");
    }

    private static string[] ReadAddresses(LibpqSettings libpq)
    {
        if (libpq["hostaddr"]?.Split(',') is not { } addresses)
            return [.. libpq.Hosts.Select(host => host.Host)];
        return
            addresses.Length == libpq.Hosts.Count && addresses.All(text => text.Length == 0 || IPAddress.IsValid(text))
            ? [.. addresses.Zip(libpq.Hosts, (address, host) => address.Length > 0 ? address : host.Host)]
            : throw new BadInputException(
                $"the URI's hostaddr '{libpq["hostaddr"]}' is not one IP address for each host"
            );
    }

    private static NpgsqlConnectionStringBuilder ToNpgsql(LibpqSettings libpq, KeepAlive keepAlive)
    {
        NpgsqlConnectionStringBuilder settings = new()
        {
            Host = libpq.Hosts[0].Host,
            Port = libpq.Hosts[0].Port,
            Database = libpq.Database,
            Username = libpq.User,
            Password = libpq["password"],
            ApplicationName = libpq["application_name"],
            Options = libpq["options"],
            SslMode = Enum.Parse<SslMode>(libpq.SslMode.Replace("-", "", StringComparison.Ordinal), ignoreCase: true),
            RootCertificate = libpq.RootCertificate,
            SslCertificate = libpq["sslcert"],
            SslKey = libpq["sslkey"],
            SslPassword = libpq["sslpassword"],
            GssEncryptionMode = GssEncryptionMode.Disable,
            // Logging in through a pooler can be slow when the database is busy, and that should be measured rather
            // than cut short, unless there is another host to try. Queries have no timeout.
            Timeout =
                int.TryParse(libpq["connect_timeout"], out var seconds) ? Math.Min(seconds, MaxTimeoutSeconds)
                : libpq.Hosts.Count > 1 ? 10
                : 60,
            // These also cover the login, before the socket is accessible.
            TcpKeepAliveTime = keepAlive.IsEnabled ? keepAlive.IdleSeconds : 0,
            TcpKeepAliveInterval = keepAlive.IsEnabled ? keepAlive.IntervalSeconds : 0,
            CommandTimeout = 0,
            Pooling = false,
            NoResetOnClose = true,
            MaxAutoPrepare = 0,
        };
        if (libpq["sslnegotiation"] is { } negotiation)
            settings.SslNegotiation = Enum.Parse<SslNegotiation>(negotiation, ignoreCase: true);
        if (libpq["channel_binding"] is { } binding)
            settings.ChannelBinding = Enum.Parse<ChannelBinding>(binding, ignoreCase: true);
        if (libpq["require_auth"] is { } names && AuthPolicy.ParseMethods(names) is { } methods)
            settings.RequireAuth = string.Join(
                ',',
                s_authMethodNames.Where(pair => (methods & pair.Method) != 0).Select(pair => pair.Name)
            );
        return settings;
    }
}
