using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Clients;

/// <summary>
/// dcp in transaction mode for tests with drivers: two shared servers, no TLS, passwords by SCRAM, and another client
/// that keeps one server busy from time to time, so that the driver's server changes.
/// </summary>
internal sealed class DriverTestPooler : IAsyncDisposable
{
    private readonly PoolerProcess _pooler;
    private readonly CancellationTokenSource _stopSource = new();
    private Task _backgroundClientTask = Task.CompletedTask;

    private DriverTestPooler(PoolerProcess pooler, string database)
    {
        _pooler = pooler;
        Database = database;
    }

    internal string Database { get; }

    internal int Port => _pooler.Port;

    internal string Log => _pooler.Log;

    internal string Uri =>
        $"postgresql://{Users.Scram}:{System.Uri.EscapeDataString(Users.Password)}@127.0.0.1:{Port}/{Database}";

    internal static async Task<DriverTestPooler> StartAsync(
        PostgresFixture postgres,
        params (string Name, object Value)[] settings
    )
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(
            postgres.Server,
            [("default_pool_size", 2), ("auth_type", "scram-sha-256"), ("ignore_startup_parameters", ""), .. settings]
        );
        DriverTestPooler driverPooler = new(await DcpProcess.StartAsync(config), database);
        driverPooler._backgroundClientTask = driverPooler.RunBackgroundClientAsync();
        return driverPooler;
    }

    public async ValueTask DisposeAsync()
    {
        await _stopSource.CancelAsync();
        await _backgroundClientTask;
        _stopSource.Dispose();
        await _pooler.DisposeAsync();
    }

    private async Task RunBackgroundClientAsync()
    {
        await using var connection = await _pooler.ConnectAsync(Database, Users.Scram);
        while (!_stopSource.IsCancellationRequested)
            await connection.ExecuteAsync("select pg_sleep(0.003)");
    }
}
