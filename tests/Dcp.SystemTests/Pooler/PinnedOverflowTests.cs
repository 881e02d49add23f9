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
        await using var pinnedClient = await pooler.ConnectAsync();
        await using var firstClient = await pooler.ConnectAsync();
        await using var secondClient = await pooler.ConnectAsync();
        await pinnedClient.ExecuteAsync(LockSql);

        var backendPids = await Task.WhenAll(
            GetBackendPidAsync(firstClient),
            GetBackendPidAsync(secondClient),
            GetBackendPidAsync(pinnedClient)
        );
        Assert.Equal(backendPids[0], backendPids[1]);
        Assert.NotEqual(backendPids[0], backendPids[2]);

        await pinnedClient.ExecuteAsync("discard all");
        await pooler.WaitForLogAsync("too many servers in the pool");
        Assert.Equal(await GetBackendPidAsync(firstClient), await GetBackendPidAsync(pinnedClient));
    }

    [Theory]
    [InlineData(5, null, 0, HalfUsedMessage)]
    [InlineData(200, "database app", 0, HalfUsedMessage)]
    [InlineData(200, $"role {Users.Trust}", 0, HalfUsedMessage)]
    [InlineData(200, null, 2, "max_db_connections has been reached")]
    public async Task The_pool_stops_growing_at_a_limit(
        int maxConnections,
        string? limitedObject,
        int maxDbConnections,
        string reason
    )
    {
        await using var postgres = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                MaxConnections = maxConnections,
                Settings = new Dictionary<string, string> { ["superuser_reserved_connections"] = "0" },
            }
        );
        if (limitedObject is not null)
        {
            await using var admin = await postgres.ConnectAsync("postgres", Users.Admin);
            await admin.ExecuteAsync($"alter {limitedObject} connection limit 4");
        }

        await using var pooler = await StartAsync(postgres, ("max_db_connections", maxDbConnections));
        await using var firstClient = await pooler.ConnectAsync();
        await using var secondClient = await pooler.ConnectAsync();
        await using var thirdClient = await pooler.ConnectAsync();
        await firstClient.ExecuteAsync(LockSql);
        await secondClient.ExecuteAsync(LockSql);
        var backendPid = await GetBackendPidAsync(secondClient);

        var pendingPidQuery = GetBackendPidAsync(thirdClient);
        await pooler.WaitForLogAsync(reason);
        await secondClient.ExecuteAsync("select pg_advisory_unlock_all()");
        Assert.Equal(backendPid, await pendingPidQuery);
    }

    private static Task<string?> GetBackendPidAsync(NpgsqlConnection client) =>
        client.ScalarAsync("select pg_backend_pid()");

    private static Task<PoolerProcess> StartAsync(PostgresServer postgres, params (string, object)[] extraSettings) =>
        DcpProcess.StartAsync(
            PoolerConfig.For(postgres, [("pool_mode", "transaction"), ("default_pool_size", 1), .. extraSettings])
        );
}
