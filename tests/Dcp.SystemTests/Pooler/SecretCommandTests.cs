using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>The output of <c>dcp secret</c> in auth_file, and the advice that comes with it.</summary>
public sealed class SecretCommandTests(PostgresFixture postgres)
{
    [Fact]
    public async Task A_secret_that_the_database_lacks_is_reported_and_the_suggested_ALTER_ROLE_fixes_it()
    {
        const string user = "hashed_by_dcp";
        await using var admin = await postgres.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync($"create role {user} login password '{Users.Password}'");
        var secretResult = await Tool.RunAsync(
            await DcpBinary.GetPathAsync(),
            ["secret"],
            input: $"{Users.Password}\n"
        );
        var secret = secretResult.EnsureSuccess().Output.Trim();
        var config = PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"));
        config.Userlist[user] = secret;

        Assert.Contains("ALTER ROLE name PASSWORD", secretResult.Error, StringComparison.Ordinal);
        Assert.Matches($"error: .*user \"{user}\" cannot log in", (await CheckRun.RunAsync(config)).Error);

        await admin.ExecuteAsync($"alter role {user} password '{secret}'");
        Assert.DoesNotContain(user, (await CheckRun.RunAsync(config)).Error, StringComparison.Ordinal);
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync("app", user);
        Assert.Equal(user, await client.ScalarAsync("select current_user::text"));
        Assert.DoesNotContain($"failed for user \"{user}\"", postgres.Server.Log, StringComparison.Ordinal);
    }
}
