using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>Commands that require a database without other connections, while dcp keeps idle servers in it.</summary>
public sealed class DropDatabaseTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_database_can_be_copied_renamed_and_dropped_once_its_clients_have_left()
    {
        var database = await postgres.CreateDatabaseAsync();
        var (copyName, newName) = ($"{database}_copy", $"{database}_new");
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));

        await LeaveIdleServerAsync(pooler, database);
        await RunAsync(pooler, $"CREATE DATABASE {copyName} TEMPLATE {database}");
        await LeaveIdleServerAsync(pooler, copyName);
        await RunAsync(pooler, $"ALTER DATABASE {copyName} RENAME TO {newName}");
        await LeaveIdleServerAsync(pooler, newName);
        await RunAsync(pooler, $"DROP DATABASE {newName}");

        var afterDrop = await Tool.PsqlAsync(pooler.Conninfo(newName), "select 1");
        Assert.Contains($"database \"{newName}\" does not exist", afterDrop.Error, StringComparison.Ordinal);
        Assert.DoesNotContain("server_login_retry", afterDrop.Error, StringComparison.Ordinal);
        await RunAsync(pooler, $"CREATE DATABASE {newName}");
        await LeaveIdleServerAsync(pooler, newName);
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_client_can_copy_the_database_that_it_is_connected_to(string poolMode)
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("pool_mode", poolMode))
        );
        var adminConninfo = pooler.Conninfo(database, Users.Admin);
        var psqlRuns = Enumerable.Range(0, 3).Select(_ => Tool.PsqlAsync(adminConninfo, "select pg_sleep(0.5)"));
        foreach (var result in await Task.WhenAll(psqlRuns))
            result.EnsureSuccess();

        (await Tool.PsqlAsync(adminConninfo, $"CREATE DATABASE {database}_copy TEMPLATE {database}")).EnsureSuccess();
        (await Tool.PsqlAsync(adminConninfo, $"DROP DATABASE {database}_copy")).EnsureSuccess();
    }

    [Fact]
    public async Task A_database_that_another_client_is_connected_to_is_not_dropped()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var client = await pooler.ConnectAsync(database);
        Assert.Equal("1", await client.ScalarAsync("select 1"));

        var dropResult = await Tool.PsqlAsync(pooler.Conninfo("postgres", Users.Admin), $"DROP DATABASE {database}");
        Assert.Contains("is being accessed by other users", dropResult.Error, StringComparison.Ordinal);
        Assert.Equal("2", await client.ScalarAsync("select 2"));
    }

    /// <summary>Runs a query, so that dcp keeps an idle server in the database.</summary>
    private static async Task LeaveIdleServerAsync(PoolerProcess pooler, string database) =>
        Assert.Equal("1\n", (await Tool.PsqlAsync(pooler.Conninfo(database), "select 1")).EnsureSuccess().Output);

    private static async Task RunAsync(PoolerProcess pooler, string command) =>
        (await Tool.PsqlAsync(pooler.Conninfo("postgres", Users.Admin), command)).EnsureSuccess();
}
