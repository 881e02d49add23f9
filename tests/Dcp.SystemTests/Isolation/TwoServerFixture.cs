using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Isolation;

/// <summary>A pooler with two servers for each database, and a database that is emptied for each use.</summary>
public sealed class TwoServerFixture : IAsyncLifetime
{
    private string _database = "";
    private NpgsqlConnection? _admin;
    private PoolerProcess? _pooler;

    /// <summary>Not the shared one, on which other tests' DDL makes statements lose their plans.</summary>
    public PostgresFixture Postgres { get; } = new();

    /// <summary>The pooler's port, or the database's if the tests bypass the pooler.</summary>
    public int Port => _pooler?.Port ?? Postgres.Port;

    public async ValueTask InitializeAsync()
    {
        await Postgres.InitializeAsync();
        _database = await Postgres.CreateDatabaseAsync();
        _admin = await Postgres.ConnectAsync(_database, Users.Admin);
        await _admin.ExecuteAsync("set client_min_messages = error");
        if (ConnectionPath.IsDirect)
            return;
        _pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(
                Postgres.Server,
                ("pool_mode", ConnectionPath.PoolMode),
                ("default_pool_size", ConnectionPath.GetPoolSize(2))
            )
        );
    }

    public async ValueTask DisposeAsync()
    {
        if (_admin is not null)
            await _admin.DisposeAsync();
        if (_pooler is not null)
            await _pooler.DisposeAsync();
        await Postgres.DisposeAsync();
    }

    internal async Task<string> ResetDatabaseAsync()
    {
        await _admin!.ExecuteAsync(
            "drop schema public cascade; create schema public; grant all on schema public to public"
        );
        return _database;
    }

    /// <summary>Lets the pooler notice new objects now. Later, that would cost statements their plans.</summary>
    internal Task RefreshAsync() => _pooler?.RefreshAsync() ?? Task.CompletedTask;
}
