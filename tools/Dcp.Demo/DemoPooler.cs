using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Config;
using Dcp.Wire.Authentication;
using Dcp.Workload;
using Dcp.Workload.Database;
using Dcp.Workload.Running.Workers;
using Npgsql;

namespace Dcp.Demo;

/// <summary>A <c>dcp serve</c> child process in front of a database, with a generated configuration.</summary>
internal sealed class DemoPooler : IAsyncDisposable
{
    private const string User = "dcp_demo";
    private const string EntryName = "demo";
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(10);

    private readonly GuardedProcess _process;

    private DemoPooler(GuardedProcess process, string uri, string consoleUri)
    {
        _process = process;
        Uri = uri;
        ConsoleUri = consoleUri;
    }

    /// <summary>Connects to the database through the pooler.</summary>
    public string Uri { get; }

    public string ConsoleUri { get; }

    public int Pid => _process.Pid;

    /// <param name="extraKeys">Further key=value pairs for the database entry.</param>
    /// <exception cref="DatabaseUnavailableException">The pooler did not start, or cannot reach the
    /// database.</exception>
    public static async Task<DemoPooler> StartAsync(
        PostgresUri database,
        int poolSize,
        int maxClients,
        CancellationToken cancellation,
        string extraKeys = ""
    )
    {
        cancellation.ThrowIfCancellationRequested();
        var entry = UrlEntry.FormatWithForcedUser(database.GetPoolerParameters());

        // Clients get their own password, because the database may need none, and any local user can reach the port.
        var password = Convert.ToHexStringLower(RandomNumberGenerator.GetBytes(16));
        var port = FreePort.Find();
        var directory = GuardedProcess.CreateDirectory("dcp-pool-");
        var verifier = ScramVerifier.Create(Encoding.ASCII.GetBytes(password), DemoDatabase.ScramIterations);
        var authFile = $"\"{User}\" \"{verifier}\"\n";
        var configText = $"""
            [databases]
            {EntryName} = {entry} {extraKeys}

            [pgbouncer]
            listen_addr = 127.0.0.1
            listen_port = {port}
            unix_socket_dir =
            auth_type = scram-sha-256
            auth_file = {directory}/userlist.txt
            admin_users = {User}
            pool_mode = transaction
            default_pool_size = {poolSize}
            max_client_conn = {maxClients + 50}

            """;
        await File.WriteAllTextAsync(Path.Combine(directory, "userlist.txt"), authFile, CancellationToken.None);
        await File.WriteAllTextAsync(Path.Combine(directory, "dcp.ini"), configText, CancellationToken.None);
        IReadOnlyList<string> command = [.. ProcessLauncher.SelfCommand, "serve", Path.Combine(directory, "dcp.ini")];
        var process = await GuardedProcess.StartAsync(directory, owner: null, "TERM", StopTimeout, command);
        try
        {
            DemoPooler pooler = new(
                process,
                CreateUri(password, port, EntryName),
                CreateUri(password, port, "pgbouncer")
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
        var connectionSettings = PostgresUri.Parse(Uri).Settings;
        await using var source = new NpgsqlSlimDataSourceBuilder(connectionSettings.ConnectionString).Build();
        await using var connection = await DatabaseReadiness.WaitAsync(source, _process, "dcp serve", cancellation);
    }

    private static string CreateUri(string password, int port, string database) =>
        $"postgresql://{User}:{password}@127.0.0.1:{port}/{database}?sslmode=disable";
}
