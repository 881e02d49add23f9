using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Takeover;

/// <summary>An inherited server is like one that the new process has opened itself.</summary>
public sealed class InheritedServerTests : IAsyncLifetime
{
    private readonly ProcessChain _chain = new();
    private PostgresServer _primary = null!;

    public async ValueTask InitializeAsync() =>
        _primary = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Hba = PostgresOptions.HbaForStandbys,
                Settings = new Dictionary<string, string> { ["listen_addresses"] = "127.0.0.1,127.0.0.2" },
            }
        );

    public async ValueTask DisposeAsync()
    {
        await _chain.DisposeAsync();
        await _primary.DisposeAsync();
    }

    [Theory]
    [InlineData("transaction", false)]
    [InlineData("transaction", true)]
    [InlineData("session", true)]
    public async Task It_belongs_to_its_own_address_of_the_name(string poolMode, bool isDnsDown)
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        var hosts = _chain.Hosts = new PrivateHosts();
        hosts.Set("127.0.0.1 db.example", "127.0.0.2 db.example");
        _chain.Config.Settings["dns_max_ttl"] = "1";
        _chain.Config.Databases["*"] =
            $"host=db.example port={_primary.Port} pool_size=2 pool_mode={poolMode} load_balance_hosts=leastconn";
        await _chain.StartAsync();
        Assert.Equal("127.0.0.1 127.0.0.2", await GetAddressesAsync());
        if (isDnsDown)
            hosts.Set();

        await using (var late = await _chain.First.ConnectAsync())
        {
            await late.ExecuteAsync("begin; select");
            await _chain.RestartAsync();
            await late.ExecuteAsync("commit");
            Assert.Equal(0, await _chain.First.WaitForExitAsync());
        }

        Assert.Contains("127.0.0.", await GetAddressesAsync(), StringComparison.Ordinal);
        foreach (var address in (string[])["127.0.0.1", "127.0.0.2"])
        {
            hosts.Set($"{address} db.example");
            await Eventually.EqualAsync($"{address} {address}", GetAddressesAsync);
        }
    }

    [Theory]
    [InlineData("select who()")]
    [InlineData("select coalesce(current_setting('app.other', true), 'job')")]
    public async Task It_serves_code_that_tests_for_NULL_while_logins_are_refused(string sql)
    {
        await StartWithTestForNullAsync("transaction");
        await using var job = await _chain.First.ConnectAsync();
        await job.ExecuteAsync("select");
        await using (var admin = await _primary.ConnectAsync("postgres", Users.Admin))
            await admin.ExecuteAsync("alter database app allow_connections false");

        await _chain.RestartCompletelyAsync();
        await _chain.Current.WaitUntilIdleAsync();

        Assert.Equal("job", await job.ScalarAsync(sql));
    }

    [Theory]
    [InlineData("transaction", false)]
    [InlineData("transaction", true)]
    [InlineData("session", false)]
    public async Task It_keeps_the_taints_of_its_earlier_clients(string poolMode, bool isBusy)
    {
        await StartWithTestForNullAsync(poolMode);
        await using (var web = await _chain.First.ConnectAsync())
        {
            await web.ExecuteAsync("set app.who = 'web'");
            await web.ExecuteAsync(isBusy ? "begin; select" : "select");
            await _chain.RestartAsync();
            await web.ExecuteAsync(isBusy ? "commit" : "select");
            Assert.Equal(0, await _chain.First.WaitForExitAsync());
        }

        // A client that asks before dcp has read the catalog gets any server (a documented limit).
        await _chain.Current.WaitUntilIdleAsync();
        await _chain.Current.RefreshAsync();
        await using var job = await _chain.Current.ConnectAsync();
        Assert.Equal("job", await job.ScalarAsync("select who()"));
    }

    [Theory]
    [InlineData("transaction")]
    [InlineData("session")]
    public async Task A_promoted_host_stays_a_primary(string poolMode)
    {
        await using var standby = await _primary.StartStandbyAsync();
        _chain.Config.Databases["app"] = $"host=127.0.0.1 port={standby.Port} pool_mode={poolMode}";
        await _chain.StartAsync();
        await using var client = await _chain.First.ConnectAsync();
        await client.ExecuteAsync("select");
        await standby.PromoteAsync();
        await client.ExecuteAsync("create table jobs ()");

        await _chain.RestartAsync();
        Assert.Equal(0, await _chain.First.WaitForExitAsync());

        await using var newClient = await _chain.Current.ConnectAsync();
        Assert.Equal("off", newClient.PostgresParameters["in_hot_standby"]);
        await client.ExecuteAsync("insert into jobs default values");
    }

    [Fact]
    public async Task A_client_that_knows_of_its_standby_survives_a_rejected_write()
    {
        await using var standby = await _primary.StartStandbyAsync();
        await StartAsync($"host=127.0.0.1 port={standby.Port}");
        await using var client = await _chain.Current.ConnectAsync();

        await _chain.RestartCompletelyAsync();

        var error = await Assert.ThrowsAsync<PostgresException>(() => client.ExecuteAsync("create table jobs ()"));
        Assert.Equal(PostgresErrorCodes.ReadOnlySqlTransaction, error.SqlState);
        Assert.Equal("True", await client.ScalarAsync("select pg_is_in_recovery()"));
    }

    [Fact]
    public async Task The_server_of_a_session_keeps_its_connect_query_for_the_next_client()
    {
        await StartAsync(
            $"host=127.0.0.1 port={_primary.Port} pool_mode=session pool_size=1 connect_query='set work_mem = 777'"
        );
        await using (var client = await _chain.Current.ConnectAsync())
        {
            await client.ExecuteAsync("select");
            await _chain.RestartCompletelyAsync();
        }

        await using var next = await _chain.Current.ConnectAsync();
        Assert.Equal("777kB", await next.ScalarAsync("show work_mem"));
    }

    [Fact]
    public async Task A_client_from_before_a_new_password_does_not_bring_back_its_keys()
    {
        _chain.Config.Settings["auth_type"] = "scram-sha-256";
        await SetPasswordAsync("first");
        await StartAsync($"host=127.0.0.1 port={_primary.Port}");
        await using var client = await Connections.OpenAsync(_chain.Current.Port, "app", Users.Scram, "first");
        await SetPasswordAsync("second");
        await _chain.Current.ReloadAsync(_chain.Config);
        await (await Connections.OpenAsync(_chain.Current.Port, "app", Users.Scram, "second")).DisposeAsync();

        await _chain.RestartCompletelyAsync();
        await _chain.RunAsync("RECONNECT");

        Assert.Equal(Users.Scram, await client.ScalarAsync("select user::text"));
    }

    private async Task StartAsync(string entry)
    {
        _chain.Config.Databases["app"] = entry;
        await _chain.StartAsync();
    }

    private async Task SetPasswordAsync(string password)
    {
        await using var admin = await _primary.ConnectAsync("app", Users.Admin);
        await admin.ExecuteAsync($"alter role {Users.Scram} password '{password}'");
        _chain.Config.Userlist[Users.Scram] = (
            await admin.ScalarAsync($"select rolpassword from pg_authid where rolname = '{Users.Scram}'")
        )!;
    }

    /// <summary>The addresses of two transactions at once, which use the whole pool.</summary>
    private async Task<string> GetAddressesAsync()
    {
        const string sql = "begin; select host(inet_server_addr())";
        await using var first = await _chain.Current.ConnectAsync();
        await using var second = await _chain.Current.ConnectAsync();
        string?[] addresses = [await first.ScalarAsync(sql), await second.ScalarAsync(sql)];
        await Task.WhenAll(first.ExecuteAsync("commit"), second.ExecuteAsync("commit"));
        return string.Join(' ', addresses.Order());
    }

    private async Task StartWithTestForNullAsync(string poolMode)
    {
        await using (var admin = await _primary.ConnectAsync("app", Users.Admin))
            await admin.ExecuteAsync(
                "create function who() returns text return coalesce(current_setting('app.who', true), 'job')"
            );
        _chain.Config.Databases["app"] = $"host=127.0.0.1 port={_primary.Port} pool_size=1 pool_mode={poolMode}";
        await _chain.StartAsync();
    }
}
