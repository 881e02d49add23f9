using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// A new client gets the parameters of the database that it will use, not those of one that the pool used before.
/// </summary>
public sealed class LoginParametersTests(PostgresFixture postgres)
{
    private const string OldTimeZone = "Europe/Berlin";
    private const string NewTimeZone = "Asia/Tokyo";

    [Theory]
    [InlineData("RELOAD")]
    [InlineData("RECONNECT")]
    public async Task A_client_that_logs_in_after_a_change_gets_the_new_database_s_parameters(string command)
    {
        ConnectionPath.SkipUnlessServersAreShared();
        var (oldDatabase, newDatabase) = (await postgres.CreateDatabaseAsync(), await postgres.CreateDatabaseAsync());
        await using var admin = await postgres.ConnectAsync("postgres", Users.Admin);
        await admin.ExecuteAsync(
            $"alter database {oldDatabase} set timezone = '{OldTimeZone}'; alter database {newDatabase} set timezone = '{NewTimeZone}'"
        );
        var config = PoolerConfig.For(postgres.Server);
        config.Databases["shop"] = $"host=127.0.0.1 port={postgres.Port} dbname={oldDatabase}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await AssertLoginParametersAsync(pooler, OldTimeZone);

        if (command == "RELOAD")
        {
            config.Databases["shop"] = $"host=127.0.0.1 port={postgres.Port} dbname={newDatabase}";
            await pooler.RewriteAsync(config);
        }
        else
        {
            await admin.ExecuteAsync($"alter database {oldDatabase} set timezone = '{NewTimeZone}'");
        }

        (await pooler.ConsoleAsync(command)).EnsureSuccess();

        // An application connects its whole pool before it sends a query.
        await AssertLoginParametersAsync(pooler, NewTimeZone);
    }

    private static async Task AssertLoginParametersAsync(PoolerProcess pooler, string expectedTimeZone)
    {
        using var firstClient = await RawClient.LogInAsync(pooler.Port, "shop", Users.Trust);
        using var secondClient = await RawClient.LogInAsync(pooler.Port, "shop", Users.Trust);
        foreach (var client in (RawClient[])[firstClient, secondClient])
        {
            Assert.Equal(expectedTimeZone, client.Parameters["TimeZone"]);
            Assert.Equal([expectedTimeZone], await client.QueryAsync("show timezone"));
        }
    }
}
