using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Dcp.Wire.Authentication;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Database;

/// <summary>
/// The distribution's PostgreSQL in a scratch directory, on a free port of 127.0.0.1, with throwaway SCRAM passwords.
/// When started by root, it runs as an unprivileged user. It is stopped and deleted by <see cref="DisposeAsync"/> or
/// when this process exits (see <see cref="GuardedProcess"/>).
/// </summary>
public sealed class ScratchPostgres : IWorkloadDatabase
{
    private const string AdminUser = "postgres";

    // Records statement statistics, and ships with the distribution's packages.
    private const string StatementsExtension = "pg_stat_statements";

    // Connections for the sampler, the loader and autovacuum, in addition to the user's.
    private const int SpareConnections = 20;
    private const int PortAttempts = 3;

    // $1 is the bin directory, and the rest are arguments for postgres. The superuser's password is read from the file
    // pw.
    private const string StartScript = """
        "$1/initdb" -D data -U postgres -A scram-sha-256 --pwfile=pw -E UTF8 --no-locale --no-sync >initdb.log 2>&1 || { cat initdb.log; exit 1; }
        rm pw
        bin=$1
        shift
        exec "$bin/postgres" -D data "$@"
        """;

    private readonly GuardedProcess _process;
    private readonly string _database;
    private readonly ScramVerifier _userVerifier;
    private bool _hasSnapshot;

    private ScratchPostgres(
        GuardedProcess process,
        ScratchPostgresOptions options,
        string binDirectory,
        int port,
        string adminPassword
    )
    {
        _process = process;
        _database = options.Database;
        ProgramDirectory = binDirectory;
        Port = port;
        User = options.User;
        UserPassword = NewPassword();
        _userVerifier = ScramVerifier.Create(Encoding.ASCII.GetBytes(UserPassword), options.ScramIterations);
        AdminPassword = adminPassword;
    }

    public string Version { get; private set; } = "";

    /// <summary>Directory of <c>psql</c>, <c>pgbench</c> and the other executables of the same version.</summary>
    public string ProgramDirectory { get; }

    public string Host { get; } = "127.0.0.1";

    public int Port { get; }

    /// <summary>Directory of the Unix socket (<c>.s.PGSQL.PORT</c>), accessible to its owner and root.</summary>
    public string SocketDirectory => _process.Directory;

    public string Database => _database;

    public string User { get; }

    public string UserPassword { get; }

    /// <summary>Password of the superuser <c>postgres</c>.</summary>
    public string AdminPassword { get; }

    public string UserUri => CreateUri(User, UserPassword, _database);

    public string AdminUri => CreateUri(AdminUser, AdminPassword, _database);

    public int Pid => _process.Pid;

    int? IWorkloadDatabase.Pid => Pid;

    /// <exception cref="DatabaseUnavailableException">
    /// PostgreSQL is not installed or did not start. The message includes the last lines of its log.
    /// </exception>
    public static async Task<ScratchPostgres> StartAsync(ScratchPostgresOptions options, CancellationToken cancellation)
    {
        var binDirectory = options.ProgramDirectory ?? PostgresPrograms.FindDirectory();
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                return await StartOnceAsync(options, binDirectory, cancellation);
            }
            catch (DatabaseUnavailableException e)
                when (attempt < PortAttempts && e.Message.Contains("Address already in use", StringComparison.Ordinal))
            {
                // Another process took the port after it was chosen, so try another.
            }
        }
    }

    /// <summary>
    /// The first call saves the database's contents, and later calls restore them. No client may be connected.
    /// </summary>
    public async Task SaveOrRestoreSnapshotAsync(CancellationToken cancellation)
    {
        var (database, template) = (SqlName.Quote(_database), SqlName.Quote($"{_database} saved"));
        string[] commands = _hasSnapshot
            ?
            [
                $"DROP DATABASE {database}",
                $"CREATE DATABASE {database} TEMPLATE {template} OWNER {SqlName.Quote(User)}",
            ]
            : [$"CREATE DATABASE {template} TEMPLATE {database} ALLOW_CONNECTIONS false"];
        await ExecuteAsync("postgres", commands, cancellation);
        _hasSnapshot = true;
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private static async Task<ScratchPostgres> StartOnceAsync(
        ScratchPostgresOptions options,
        string binDirectory,
        CancellationToken cancellation
    )
    {
        cancellation.ThrowIfCancellationRequested();
        var account = UnixAccount.ForDatabase();
        var port = FreePort.Find();
        var adminPassword = NewPassword();
        var directory = GuardedProcess.CreateDirectory("dcp-pg-");
        await File.WriteAllTextAsync(Path.Combine(directory, "pw"), adminPassword, CancellationToken.None);

        foreach (var (name, text) in options.Files)
        {
            var path = Path.Combine(directory, name);
            await File.WriteAllTextAsync(path, text, CancellationToken.None);
            if (!OperatingSystem.IsWindows())
                File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        List<string> command = ["sh", "-c", StartScript, "dcp-postgres", binDirectory];
        var hasStatStatements = PostgresPrograms.HasExtension(binDirectory, StatementsExtension);
        foreach (var (name, value) in CreateSettings(options, port, hasStatStatements))
            command.AddRange(["-c", $"{name}={value}"]);

        // QUIT stops PostgreSQL without a shutdown checkpoint, which is fine for a scratch directory.
        var process = await GuardedProcess.StartAsync(directory, account, "QUIT", TimeSpan.FromSeconds(10), command);
        ScratchPostgres postgres = new(process, options, binDirectory, port, adminPassword);
        try
        {
            await postgres.CreateUserAndDatabaseAsync(cancellation);
            if (hasStatStatements)
                await postgres.ExecuteAsync(
                    postgres._database,
                    [$"CREATE EXTENSION {StatementsExtension}"],
                    cancellation
                );
            return postgres;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    private static SortedDictionary<string, string> CreateSettings(
        ScratchPostgresOptions options,
        int port,
        bool hasStatStatements
    )
    {
        var durability = options.Durable ? "on" : "off";
        SortedDictionary<string, string> settings = new(StringComparer.Ordinal)
        {
            ["listen_addresses"] = "127.0.0.1",
            ["port"] = port.ToString(CultureInfo.InvariantCulture),

            // Relative to the data directory, because socket paths are limited to 107 characters and TMPDIR may be
            // long.
            ["unix_socket_directories"] = "..",
            ["max_connections"] = (options.MaxConnections + SpareConnections).ToString(CultureInfo.InvariantCulture),
            ["shared_buffers"] = $"{options.SharedBuffersMb}MB",
            ["max_wal_size"] = "4GB",
            ["checkpoint_timeout"] = "15min",
            ["fsync"] = durability,
            ["synchronous_commit"] = durability,
            ["full_page_writes"] = durability,
            ["password_encryption"] = "scram-sha-256",
            ["logging_collector"] = "off",
            ["log_min_messages"] = "warning",

            // Client disconnects are expected here, and each log line would cost the database a write.
            ["log_min_error_statement"] = "panic",

            // Lets the report show I/O time.
            ["track_io_timing"] = "on",
            ["track_wal_io_timing"] = "on",
        };
        if (hasStatStatements)
            settings["shared_preload_libraries"] = StatementsExtension;
        foreach (var (name, value) in options.Settings)
            settings[name] = value;
        return settings;
    }

    private async Task CreateUserAndDatabaseAsync(CancellationToken cancellation)
    {
        await using (var source = CreateDataSource("postgres"))
        await using (var connection = await DatabaseReadiness.WaitAsync(source, _process, "PostgreSQL", cancellation))
            Version = $"PostgreSQL {connection.PostgreSqlVersion}";

        // These commands take no parameters. The verifier has no quotes, and the names are quoted.
        var user = SqlName.Quote(User);
        string[] commands =
        [
            $"CREATE ROLE {user} LOGIN PASSWORD '{_userVerifier}'",
            $"CREATE DATABASE {SqlName.Quote(_database)} OWNER {user}",
        ];
        await ExecuteAsync("postgres", commands, cancellation);
    }

    private NpgsqlDataSource CreateDataSource(string database)
    {
        NpgsqlConnectionStringBuilder connectionSettings = new()
        {
            Host = Host,
            Port = Port,
            Username = AdminUser,
            Password = AdminPassword,
            Database = database,
            ApplicationName = "dcp setup",
            SslMode = SslMode.Disable,
            Pooling = false,
        };
        return new NpgsqlSlimDataSourceBuilder(connectionSettings.ConnectionString).Build();
    }

    private async Task ExecuteAsync(string database, IReadOnlyList<string> commands, CancellationToken cancellation)
    {
        await using var source = CreateDataSource(database);
        await using var connection = await source.OpenConnectionAsync(cancellation);
        foreach (var text in commands)
            await connection.RunAsync(text, cancellation);
    }

    private static string NewPassword() => Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));

    private string CreateUri(string user, string password, string database) =>
        $"postgresql://{Uri.EscapeDataString(user)}:{password}@{Host}:{Port}/{Uri.EscapeDataString(database)}?sslmode=disable";
}
