using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>Authentication methods, with real clients and a real PostgreSQL.</summary>
[Trait("Category", "Smoke")]
public sealed class LoginTests(PostgresFixture postgres) : IDisposable
{
    private readonly CertificateFiles _certificateFiles = new();

    public void Dispose() => _certificateFiles.Dispose();

    [Theory]
    [InlineData("md5")]
    [InlineData("scram-sha-256")]
    public async Task An_auth_query_user_logs_in_and_its_servers_reuse_its_credentials(string method)
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = PoolerConfig.For(postgres.Server, ("auth_type", method), ("auth_user", Users.Admin));
        config.Userlist.Remove(Users.Scram);
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync(database, Users.Scram);

        Assert.Equal(Users.Scram, await client.ScalarAsync("select current_user"));
        await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(database, Users.Scram, "no"));
        var unknownUserError = await Assert.ThrowsAsync<PostgresException>(() =>
            pooler.ConnectAsync(database, "nobody_knows")
        );
        Assert.Equal(PostgresErrorCodes.InvalidPassword, unknownUserError.SqlState);
    }

    [Fact]
    public async Task HBA_rules_choose_the_method_by_user_and_address()
    {
        var database = await postgres.CreateDatabaseAsync();
        var hbaFile = _certificateFiles.Write(
            "hba.conf",
            $"host all {Users.Scram} 127.0.0.0/8 scram-sha-256\nhost all {Users.Trust} all reject\n"
        );
        var config = PoolerConfig.For(postgres.Server, ("auth_type", "hba"), ("auth_hba_file", hbaFile));
        await using var pooler = await DcpProcess.StartAsync(config);

        await using var client = await pooler.ConnectAsync(database, Users.Scram);
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.Equal(
            "login rejected",
            (await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(database))).MessageText
        );
        Assert.Equal(
            "no authentication method is found",
            (await Assert.ThrowsAsync<PostgresException>(() => pooler.ConnectAsync(database, Users.Md5))).MessageText
        );
    }

    [Fact]
    public async Task Peer_authentication_maps_the_system_user_by_the_ident_file()
    {
        var database = await postgres.CreateDatabaseAsync();
        var identFile = _certificateFiles.Write("ident.conf", $"me \"{Environment.UserName}\" {Users.Trust}\n");
        var hbaFile = _certificateFiles.Write("hba.conf", "local all all peer map=me\n");
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "hba"),
            ("auth_hba_file", hbaFile),
            ("auth_ident_file", identFile)
        );
        await using var pooler = await DcpProcess.StartAsync(config);
        var socketConninfo = $"host={pooler.Directory} port={pooler.Port} dbname={database}";

        Assert.Equal(
            "1",
            (await Tool.PsqlAsync($"{socketConninfo} user={Users.Trust}", "select 1")).EnsureSuccess().Output.Trim()
        );
        Assert.Contains(
            "unix socket login rejected",
            (await Tool.PsqlAsync($"{socketConninfo} user={Users.Scram}", "select 1")).Error,
            StringComparison.Ordinal
        );
    }

    [Fact]
    public async Task A_certificate_logs_in_the_user_that_it_names()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(CreateTlsConfig("verify-full", ("auth_type", "cert")));
        var (certificate, key) = _certificateFiles.Issue(Users.Trust, ownerOnlyKey: true);
        var certificateOptions = $"sslcert={certificate} sslkey={key}";

        Assert.Equal(
            "1",
            (await Tool.PsqlAsync(GetTlsConninfo(pooler, database, Users.Trust, certificateOptions), "select 1"))
                .EnsureSuccess()
                .Output.Trim()
        );
        Assert.Contains(
            "certificate authentication failed",
            (await Tool.PsqlAsync(GetTlsConninfo(pooler, database, Users.Scram, certificateOptions), "select 1")).Error,
            StringComparison.Ordinal
        );
        Assert.NotEqual(
            0,
            (await Tool.PsqlAsync(GetTlsConninfo(pooler, database, Users.Trust, ""), "select 1")).ExitCode
        );
    }

    [Fact]
    public async Task A_scram_login_can_be_bound_to_the_poolers_certificate()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(
            CreateTlsConfig("require", ("auth_type", "scram-sha-256"))
        );
        var boundConninfo = GetTlsConninfo(pooler, database, Users.Scram, "channel_binding=require");

        Assert.Equal(
            "1",
            (await Tool.PsqlAsync(boundConninfo, "select 1", password: Users.Password)).EnsureSuccess().Output.Trim()
        );
        Assert.NotEqual(0, (await Tool.PsqlAsync(boundConninfo, "select 1", password: "no")).ExitCode);
    }

    [Fact]
    public async Task Reloaded_certificates_apply_only_to_new_connections()
    {
        var database = await postgres.CreateDatabaseAsync();
        var config = CreateTlsConfig("require");
        await using var pooler = await DcpProcess.StartAsync(config);
        await using NpgsqlConnection earlyClient = new(
            $"{Connections.GetConnectionString(pooler.Port, database, Users.Trust)};SSL Mode=Require"
        );
        await earlyClient.OpenAsync(TestContext.Current.CancellationToken);
        var (certificate, key) = _certificateFiles.Issue("elsewhere");
        config.Settings["client_tls_cert_file"] = certificate;
        config.Settings["client_tls_key_file"] = key;
        await pooler.RewriteAsync(config);
        pooler.Signal(Signals.Hup);
        await pooler.WaitForLogAsync("configuration reloaded");

        Assert.NotEqual(
            0,
            (await Tool.PsqlAsync(GetTlsConninfo(pooler, database, Users.Trust, ""), "select 1")).ExitCode
        );
        Assert.Equal("1", await earlyClient.ScalarAsync("select 1"));
    }

    [Fact]
    public async Task A_client_may_use_direct_TLS_negotiation()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(CreateTlsConfig("require"));
        await using NpgsqlConnection client = new(
            $"{Connections.GetConnectionString(pooler.Port, database, Users.Trust)};SSL Mode=Require;SSL Negotiation=Direct"
        );
        await client.OpenAsync(TestContext.Current.CancellationToken);

        Assert.Equal("1", await client.ScalarAsync("select 1"));
    }

    private PoolerConfig CreateTlsConfig(string sslMode, params (string, object)[] extraSettings)
    {
        var (certificate, key) = _certificateFiles.Issue("localhost");
        return PoolerConfig.For(
            postgres.Server,
            [
                ("client_tls_sslmode", sslMode),
                ("client_tls_cert_file", certificate),
                ("client_tls_key_file", key),
                ("client_tls_ca_file", _certificateFiles.AuthorityPath),
                .. extraSettings,
            ]
        );
    }

    private string GetTlsConninfo(PoolerProcess pooler, string database, string user, string extraOptions) =>
        $"host=localhost port={pooler.Port} dbname={database} user={user} sslmode=verify-full sslrootcert={_certificateFiles.AuthorityPath} {extraOptions}";
}
