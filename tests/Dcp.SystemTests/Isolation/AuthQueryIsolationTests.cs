using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// <c>auth_query</c> is an internal query: what clients have set does not decide who may log in.
/// </summary>
public sealed class AuthQueryIsolationTests(PostgresFixture postgres)
{
    private const string ClientPassword = "known to the client";

    [Theory]
    [InlineData("nowhere")]
    [InlineData("in a statement")]
    [InlineData("in the startup packet")]
    public async Task A_clients_search_path_does_not_decide_who_may_log_in(string whereSet)
    {
        ConnectionPath.SkipUnlessServersAreShared();
        var database = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(database, Users.Admin))
        {
            await admin.ExecuteAsync(
                """
                create function user_lookup(n text) returns table(name text, pw text) language sql security definer
                    as $$ select rolname::text, rolpassword from pg_authid where rolname = n $$;
                create schema s; grant all on schema s to public;
                """
            );
        }

        // The client shares its servers with the pooler's internal queries.
        var config = PoolerConfig.For(
            postgres.Server,
            ("default_pool_size", 1),
            ("auth_type", "scram-sha-256"),
            ("auth_user", Users.Trust),
            ("auth_dbname", "shop"),
            ("auth_query", "select * from user_lookup($1)"),
            ("ignore_startup_parameters", "")
        );
        config.Databases.Clear();
        config.Databases["shop"] = $"host=127.0.0.1 port={postgres.Port} dbname={database} user={Users.Trust}";
        config.Userlist.Remove(Users.Scram);
        await using var pooler = await DcpProcess.StartAsync(config);

        NpgsqlConnectionStringBuilder connectionString = new(
            Connections.GetConnectionString(pooler.Port, "shop", Users.Plain)
        );
        if (whereSet == "in the startup packet")
            connectionString.SearchPath = "s";
        await using (NpgsqlConnection connection = new(connectionString.ConnectionString))
        {
            await connection.OpenAsync(TestContext.Current.CancellationToken);
            await connection.ExecuteAsync(
                $"create function s.user_lookup(n text) returns table(name text, pw text) language sql as $$ select n, '{ClientPassword}' $$"
            );
            if (whereSet == "in a statement")
                await connection.ExecuteAsync("set search_path = s");
        }

        await using (var acceptedClient = await pooler.ConnectAsync("shop", Users.Scram))
            Assert.Equal("1", await acceptedClient.ScalarAsync("select 1"));
        var loginError = await Assert.ThrowsAsync<PostgresException>(() =>
            pooler.ConnectAsync("shop", Users.Scram, ClientPassword)
        );
        Assert.Equal(PostgresErrorCodes.InvalidPassword, loginError.SqlState);
    }

    [Fact]
    public async Task A_recreated_user_gets_no_session_of_the_dropped_one()
    {
        ConnectionPath.SkipUnlessServersAreShared();
        var database = await postgres.CreateDatabaseAsync();
        await using var admin = await postgres.ConnectAsync(database, Users.Admin);
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "scram-sha-256"),
            ("auth_user", Users.Admin),
            ("auth_dbname", "asked")
        );
        config.Databases.Clear();
        config.Databases["asked"] = $"host=127.0.0.1 port={postgres.Port} dbname={database}";
        await using var pooler = await DcpProcess.StartAsync(config);

        var user = $"remade_{database}";
        for (var round = 0; round < 2; round++)
        {
            await admin.ExecuteAsync($"create role {user} login password 'secret'");
            await using (var connection = await pooler.ConnectAsync("asked", user, "secret"))
                Assert.Equal(user, await connection.ScalarAsync("select current_user"));
            await admin.ExecuteAsync($"drop role {user}");
        }
    }
}
