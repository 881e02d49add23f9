using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary><c>dcp check --ask</c> fails when clients would fail, and only then.</summary>
public sealed class LoginCheckTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("")]
    [InlineData($"user={Users.Scram}")]
    [InlineData($"auth_user={Users.Admin}")]
    public async Task A_working_entry_passes(string entryOptions) =>
        (await CheckRun.RunAsync(ConfigWith(entryOptions))).EnsureSuccess();

    [Theory]
    [InlineData($"user={Users.Scram} password=wrong", "password authentication failed")]
    [InlineData("dbname=missing", "database \"missing\" does not exist")]
    [InlineData("auth_user=dcp_auth", "auth_user \"dcp_auth\" cannot log in: no password for dcp_auth")]
    [InlineData($"auth_user={Users.Scram}", "auth_query fails: permission denied")]
    [InlineData($"auth_user={Users.Admin} auth_query='select $1::text'", "auth_query fails: expected 2 columns, not 1")]
    public Task An_entry_that_no_client_could_use_fails(string entryOptions, string error) =>
        AssertFailsAsync(ConfigWith(entryOptions), error);

    [Fact]
    public Task A_wrong_password_in_auth_file_fails()
    {
        var config = ConfigWith("");
        config.Userlist[Users.Md5] = "wrong";
        return AssertFailsAsync(config, $"user \"{Users.Md5}\" cannot log in: password authentication failed");
    }

    [Fact]
    public Task A_closed_port_fails()
    {
        var (config, port) = (ConfigWith(""), Ports.Reserve());
        config.Databases["reports"] = $"host=127.0.0.1 port={port}";
        return AssertFailsAsync(config, $"\"reports\" is not reachable: 127.0.0.1:{port}: Connection refused");
    }

    private static async Task AssertFailsAsync(PoolerConfig config, string error)
    {
        var result = await CheckRun.RunAsync(config);
        Assert.Equal(1, result.ExitCode);
        var line = Assert.Single(result.Error.Split('\n'), text => text.Contains(" error: ", StringComparison.Ordinal));
        Assert.Contains(error, line, StringComparison.Ordinal);
    }

    private PoolerConfig ConfigWith(string entryOptions)
    {
        var config = PoolerConfig.For(postgres.Server);
        config.Databases.Clear();
        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} {entryOptions}";
        return config;
    }
}
