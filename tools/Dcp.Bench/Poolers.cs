using Dcp.Workload.Database;

namespace Dcp.Bench;

/// <summary>Configures PgBouncer and dcp identically, and supplies the template values for all poolers.</summary>
internal static class Poolers
{
    /// <summary>Headroom, because a client that reconnects immediately may briefly be counted twice.</summary>
    private const int SpareClients = 1000;

    private const string IniTemplate = """
        [databases]
        {database} = host={database_host} port={database_port}
        [pgbouncer]
        listen_addr = 127.0.0.1
        listen_port = {port}
        unix_socket_dir = {directory}
        auth_type = {auth}
        auth_file = {directory}/userlist.txt
        pool_mode = transaction
        default_pool_size = {pool_size}
        max_client_conn = {clients}
        server_tls_sslmode = {server_tls}
        log_connections = 0
        log_disconnections = 0
        ?tls client_tls_sslmode = require
        ?tls client_tls_key_file = {key}
        ?tls client_tls_cert_file = {certificate}

        """;

    /// <exception cref="BenchException">PgBouncer is not installed.</exception>
    internal static async Task<BenchProgram> FindAsync(
        string name,
        BenchOptions options,
        CancellationToken cancellation
    )
    {
        var authFile = ("userlist.txt", "\"{user}\" \"{password}\"\n");
        if (name == BenchOptions.PgBouncer)
        {
            var program = options.PgBouncerPath ?? FindPgBouncer();
            var version = await BenchProgram.ReadFirstLineAsync(cancellation, program, "--version");
            return new BenchProgram(
                name,
                version,
                [program, "{directory}/bench.ini"],
                ("bench.ini", IniTemplate),
                authFile
            );
        }

        var (versionSuffix, setting) =
            name == BenchOptions.DcpWithOpenSsl ? (" (tls_records = openssl)", "tls_records = openssl\n") : ("", "");
        return DcpExecutable.CreateServeProgram(("bench.ini", IniTemplate + setting), authFile) with
        {
            Name = name,
            Version = DcpExecutable.Version + versionSuffix,
        };
    }

    /// <summary>Fills in a pooler's template values for this benchmark and database.</summary>
    /// <param name="port">Overrides the database's port.</param>
    internal static BenchProgram Configure(
        this BenchProgram pooler,
        BenchOptions options,
        ScratchPostgres postgres,
        int? port = null
    ) =>
        pooler with
        {
            Tls = options.Tls,
            Placeholders = new Dictionary<string, string>
            {
                ["database"] = postgres.Database,
                ["database_host"] = postgres.Host,
                ["database_port"] = $"{port ?? postgres.Port}",
                ["user"] = postgres.User,
                ["password"] = postgres.UserPassword,
                ["pool_size"] = $"{options.Pool}",
                ["clients"] = $"{options.Clients.Max() + SpareClients}",
                ["auth"] = options.Auth,
                ["server_tls"] = options.ServerTls ? "require" : "disable",
            },
        };

    private static string FindPgBouncer() =>
        BenchProgram.FindExecutable("pgbouncer")
        ?? throw new BenchException(
            "PgBouncer is not installed (Debian, Ubuntu: apt-get install pgbouncer); install it or change --targets"
        );
}
