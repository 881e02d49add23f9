using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// Pools whose only server connection belongs to a pinned client. Each test has its own PostgreSQL, because the result
/// depends on all of its connections.
/// </summary>
public sealed class PinnedOverflowTests
{
    private const string LockSql = "select pg_advisory_lock(pg_backend_pid())";
    private const string HalfUsedMessage = "half of the database's connections are in use";

    [Fact]
    public async Task Other_clients_share_one_additional_connection_until_the_pin_ends()
    {
        await using var postgres = await PostgresServer.StartAsync();
        await using var pooler = await StartAsync(postgres);
        await using var pinned = await pooler.ConnectAsync();
        await using var one = await pooler.ConnectAsync();
        await using var two = await pooler.ConnectAsync();
        await pinned.ExecuteAsync(LockSql);

        var backendPids = await Task.WhenAll(
            GetBackendPidAsync(one),
            GetBackendPidAsync(two),
            GetBackendPidAsync(pinned)
        );
        Assert.Equal(backendPids[0], backendPids[1]);
        Assert.NotEqual(backendPids[0], backendPids[2]);

        await pinned.ExecuteAsync("discard all");
        await pooler.WaitForLogAsync("too many servers in the pool");
        Assert.Equal(await GetBackendPidAsync(one), await GetBackendPidAsync(pinned));
    }

    [Theory]
    [InlineData(5, null, 0, HalfUsedMessage)]
    [InlineData(200, "database app", 0, HalfUsedMessage)]
    [InlineData(200, $"role {Users.Trust}", 0, HalfUsedMessage)]
    [InlineData(200, null, 2, "max_db_connections has been reached")]
    public async Task The_pool_stops_growing_at_a_limit(
        int hostLimit,
        string? limitedObject,
        int poolerLimit,
        string reason
    )
    {
        await using var postgres = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                MaxConnections = hostLimit,
                Settings = new Dictionary<string, string> { ["superuser_reserved_connections"] = "0" },
            }
        );
        if (limitedObject is not null)
        {
            await using var admin = await postgres.ConnectAsync("postgres", Users.Admin);
            await admin.ExecuteAsync($"alter {limitedObject} connection limit 4");
        }

        await using var pooler = await StartAsync(postgres, ("max_db_connections", poolerLimit));
        await using var first = await pooler.ConnectAsync();
        await using var second = await pooler.ConnectAsync();
        await using var third = await pooler.ConnectAsync();
        await first.ExecuteAsync(LockSql);
        await second.ExecuteAsync(LockSql);
        var backendPid = await GetBackendPidAsync(second);

        var waiting = GetBackendPidAsync(third);
        await pooler.WaitForLogAsync(reason);
        await second.ExecuteAsync("select pg_advisory_unlock_all()");
        Assert.Equal(backendPid, await waiting);
    }

    private static Task<string?> GetBackendPidAsync(NpgsqlConnection client) =>
        client.ScalarAsync("select pg_backend_pid()");

    private static Task<PoolerProcess> StartAsync(PostgresServer postgres, params (string, object)[] extra) =>
        DcpProcess.StartAsync(
            PoolerConfig.For(postgres, [("pool_mode", "transaction"), ("default_pool_size", 1), .. extra])
        );
}
