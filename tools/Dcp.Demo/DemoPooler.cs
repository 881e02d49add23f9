using System.Security.Cryptography;
using Dcp.Workload;
using Dcp.Workload.Database;
using Dcp.Workload.Running.Workers;
using Npgsql;

namespace Dcp.Demo;

/// <summary>A <c>dcp serve</c> child process in front of the demo's database, with a generated configuration.</summary>
internal sealed class DemoPooler : IAsyncDisposable
{
    private const string ConsoleUser = "dcp_demo";
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private readonly GuardedProcess _process;

    private DemoPooler(GuardedProcess process, Uri uri, Uri consoleUri)
    {
        _process = process;
        Uri = uri;
        ConsoleUri = consoleUri;
    }

    /// <summary>Connects to the database through the pooler.</summary>
    public Uri Uri { get; }

    public Uri ConsoleUri { get; }

    public int Pid => _process.Pid;

    /// <exception cref="DatabaseUnavailableException">The pooler did not start, or cannot reach the
    /// database.</exception>
    public static async Task<DemoPooler> StartAsync(
        IWorkloadDatabase database,
        int poolSize,
        int maxClients,
        CancellationToken cancellation
    )
    {
        cancellation.ThrowIfCancellationRequested();
        var uri = PostgresUri.Parse(database.UserUri.OriginalString);
        var uriSettings = uri.Settings;
        var databaseName = uriSettings.Database ?? uriSettings.Username ?? "";
        var consolePassword = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
        var port = FreePort.Find();
        var directory = GuardedProcess.CreateDirectory("dcp-pool-");
        var authFile = $"""
            {Quote(uriSettings.Username)} {Quote(uriSettings.Password)}
            {Quote(ConsoleUser)} {Quote(consolePassword)}

            """;
        var configText = $"""
            [databases]
            {Quote(databaseName)} = host={string.Join(',', uri.Hosts.Select(host => host.Host))} port={string.Join(
                ',',
                uri.Hosts.Select(host => host.Port)
            )} dbname={Quote(databaseName, '\'')}{GetFlavorSettings(database)}

            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = {directory}/userlist.txt
            admin_users = {ConsoleUser}
            pool_mode = transaction
            default_pool_size = {poolSize}
            max_client_conn = {maxClients + 50}
            server_tls_sslmode = {FormatTlsMode(uriSettings.SslMode)}
            server_tls_ca_file = {uriSettings.RootCertificate}

            """;
        await File.WriteAllTextAsync(Path.Combine(directory, "userlist.txt"), authFile, CancellationToken.None);
        await File.WriteAllTextAsync(Path.Combine(directory, "dcp.ini"), configText, CancellationToken.None);
        IReadOnlyList<string> command = [.. ProcessLauncher.SelfCommand, "serve", Path.Combine(directory, "dcp.ini")];
        var process = await GuardedProcess.StartAsync(directory, owner: null, "TERM", StopTimeout, command);
        try
        {
            DemoPooler pooler = new(
                process,
                CreateUri(uriSettings.Username, uriSettings.Password, port, databaseName),
                CreateUri(ConsoleUser, consolePassword, port, "pgbouncer")
            );
            await pooler.WaitUntilReadyAsync(cancellation);
            return pooler;
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    public ValueTask DisposeAsync() => _process.DisposeAsync();

    private async Task WaitUntilReadyAsync(CancellationToken cancellation)
    {
        var connectionSettings = PostgresUri.Parse(Uri.OriginalString).Settings;
        await using var source = new NpgsqlSlimDataSourceBuilder(connectionSettings.ConnectionString).Build();
        await using var connection = await DatabaseReadiness.WaitAsync(source, _process, "dcp serve", cancellation);
    }

    /// <summary>A CockroachDB cluster that the demo started gets HTTP health checks.</summary>
    private static string GetFlavorSettings(IWorkloadDatabase database) =>
        database is ScratchCockroach { HttpUris: [var first, ..] }
            ? $" flavor=cockroachdb check=https://:{first.Port}/health?ready=1"
            : "";

    private static string FormatTlsMode(SslMode mode) =>
        mode switch
        {
            SslMode.VerifyCA => "verify-ca",
            SslMode.VerifyFull => "verify-full",
            _ => mode.ToString().ToLowerInvariant(),
        };

    private static string Quote(string? text, char quote = '"') =>
        quote + (text ?? "").Replace($"{quote}", $"{quote}{quote}", StringComparison.Ordinal) + quote;

    private static Uri CreateUri(string? user, string? password, int port, string database) =>
        new(
            $"postgresql://{Uri.EscapeDataString(user ?? "")}:{Uri.EscapeDataString(password ?? "")}@127.0.0.1:{port}/"
                + $"{Uri.EscapeDataString(database)}?sslmode=disable"
        );
}
