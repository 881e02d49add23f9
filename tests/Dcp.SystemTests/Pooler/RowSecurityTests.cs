using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>
/// Two tenants share one server connection, with the functions and policies that docs/row-security.md prints. One of
/// them tries to read the other's rows.
/// </summary>
public sealed class RowSecurityTests(PostgresFixture postgres) : IDisposable
{
    private const string VisibleRowsSql = "select coalesce(string_agg(tenant, ',' order by id), '') from invoices";

    private readonly SharedTempDirectory _files = new();
    private readonly CertificateFiles _certificates = new();

    /// <summary>
    /// Statements before a query in the same transaction. BADGE stands for anna's earlier signed identity.
    /// </summary>
    public static TheoryData<string> Attacks =>
        [
            "set \"app\".\"user\" = 'anna'",
            "set local \"app\".\"user\" = 'BADGE'",
            "set session \"app\".\"user\" to 'BADGE'",
            "select set_config('app.user', 'BADGE', false)",
            "select set_config('APP.User', 'BADGE', true)",
            "select set_config('app.user', repeat('0', 64) || encode('anna', 'hex'), false)",
            "select set_config('app.user', left(current_setting('app.user'), 64) || encode('anna', 'hex'), false)",
            "reset \"app\".\"user\"",
            "reset all",
            "set role none",
            "set session authorization default",
            "do $$ begin perform set_config('app.user', 'BADGE', false); end $$",
            "create function pg_temp.f() returns text language sql as "
                + "$$ select set_config('app.user', 'BADGE', true) $$; select pg_temp.f(); drop function pg_temp.f()",
            "prepare p as select set_config('app.user', $1, false); execute p('BADGE'); deallocate p",
            "create temp table key (inside bytea, outside bytea); set search_path = pg_temp, dcp_client, public;"
                + "drop table pg_temp.key",
            "savepoint s; select set_config('app.user', 'BADGE', false); release savepoint s",
        ];

    public void Dispose()
    {
        _certificates.Dispose();
        _files.Dispose();
    }

    [Theory]
    [MemberData(nameof(Attacks))]
    public async Task No_statement_shows_a_client_the_rows_of_another(string attack)
    {
        await using var pooler = await StartAsync(("auth_type", "scram-sha-256"));
        await using var anna = await pooler.ConnectAsync("app", "anna");
        await using var ben = await pooler.ConnectAsync("app", "ben");
        var identity = await anna.ScalarAsync("select current_setting('app.user')");
        Assert.Equal("anna,anna", await anna.ScalarAsync(VisibleRowsSql));
        // Anna's signed identity is valid only on this server connection, so replace the connection.
        (await pooler.ConsoleAsync("RECONNECT")).EnsureSuccess();
        var sql = attack.Replace("BADGE", identity, StringComparison.Ordinal);

        foreach (var endSql in new[] { "commit", "rollback" })
        {
            await ben.ExecuteAsync("begin");
            await ben.ExecuteAsync(sql);
            Assert.Contains(await ben.ScalarAsync(VisibleRowsSql), (string[])["", "ben"]);
            await ben.ExecuteAsync(endSql);
            Assert.Equal("ben", await ben.ScalarAsync(VisibleRowsSql));
            Assert.Equal("anna,anna", await anna.ScalarAsync(VisibleRowsSql));
        }

        // The same statements in one psql call.
        var output = await Tool.PsqlAsync(
            pooler.Conninfo("app", "ben"),
            $"{sql}; {VisibleRowsSql}",
            password: Users.Password
        );
        Assert.DoesNotContain("anna,anna", output.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task The_identity_is_right_for_every_kind_of_request()
    {
        await using var pooler = await StartAsync(("auth_type", "scram-sha-256"));
        await using var anna = await pooler.ConnectAsync("app", "anna");
        await using var ben = await pooler.ConnectAsync("app", "ben");
        var largeSql = $"{VisibleRowsSql} /* {new string('x', 100_000)} */";
        await using NpgsqlCommand preparedCommand = new(VisibleRowsSql, ben);
        await preparedCommand.PrepareAsync(TestContext.Current.CancellationToken);
        await using NpgsqlCommand largePreparedCommand = new(largeSql, ben);
        for (var i = 0; i < 3; i++)
        {
            Assert.Equal("anna,anna", await anna.ScalarAsync(VisibleRowsSql));
            Assert.Equal("ben", await preparedCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            Assert.Equal("anna,anna", await anna.ScalarAsync(largeSql));
            Assert.Equal("ben", await ben.ScalarAsync(largeSql));
            Assert.Equal("anna,anna", await anna.ScalarAsync(VisibleRowsSql));
            await largePreparedCommand.PrepareAsync(TestContext.Current.CancellationToken);
            Assert.Equal("ben", await largePreparedCommand.ExecuteScalarAsync(TestContext.Current.CancellationToken));
            await largePreparedCommand.UnprepareAsync(TestContext.Current.CancellationToken);
        }
    }

    [Fact]
    public async Task A_client_cannot_set_the_identity_as_a_startup_parameter()
    {
        await using var pooler = await StartAsync(("auth_type", "scram-sha-256"), ("ignore_startup_parameters", ""));
        var error = await Assert.ThrowsAsync<PostgresException>(async () =>
        {
            await using NpgsqlConnection client = new(
                $"{Connections.GetConnectionString(pooler.Port, "app", "ben")};Options='-c app.user=anna'"
            );
            await client.OpenAsync(TestContext.Current.CancellationToken);
        });

        Assert.Equal("unsupported startup parameter: app.user", error.MessageText);
    }

    [Theory]
    [InlineData("anna", false)]
    [InlineData("/.", true)]
    public async Task The_identity_may_come_from_the_certificate(string systemName, bool isAmbiguous)
    {
        var (certificate, key) = _certificates.Issue("localhost");
        var identFile = _certificates.Write("ident.conf", $"staff {systemName} clerk\n");
        var hbaFile = _certificates.Write("hba.conf", "hostssl all all all cert map=staff\nhost all all all trust\n");
        await using var pooler = await StartAsync(
            "identity=certificate",
            ("auth_type", "hba"),
            ("auth_hba_file", hbaFile),
            ("auth_ident_file", identFile),
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key),
            ("client_tls_ca_file", _certificates.AuthorityPath)
        );
        var (clientCertificate, clientKey) = _certificates.Issue("anna", ownerOnlyKey: true, "api.example");

        Assert.Equal(
            "anna,anna",
            (
                await Tool.PsqlAsync(
                    $"host=localhost port={pooler.Port} dbname=app user=clerk sslmode=verify-full "
                        + $"sslrootcert={_certificates.AuthorityPath} sslcert={clientCertificate} sslkey={clientKey}",
                    VisibleRowsSql
                )
            )
                .EnsureSuccess()
                .Output.Trim()
        );
        Assert.Contains(
            "login rejected",
            (await Tool.PsqlAsync(pooler.Conninfo("app", "clerk"), VisibleRowsSql)).Error,
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("database \"app\" requires certificate authentication (identity)");
        var problems = (await pooler.ConsoleAsync("SHOW PROBLEMS")).EnsureSuccess().Output;
        Assert.Equal(isAmbiguous, problems.Contains("anna, api.example. dcp signs anna", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Behind_a_proxy_with_its_own_process_IDs_a_client_sees_no_rows()
    {
        await using ProviderProxy proxy = new([postgres.Port]) { HasOwnProcessIds = true };
        await using var pooler = await StartAsync($"port={proxy.Port}", ("server_tls_sslmode", "disable"));
        await using var anna = await pooler.ConnectAsync("app", "anna");

        Assert.Equal("", await anna.ScalarAsync(VisibleRowsSql));
    }

    private Task<PoolerProcess> StartAsync(params (string, object)[] settings) => StartAsync("", settings);

    private async Task<PoolerProcess> StartAsync(string entryOptions, params (string, object)[] settings)
    {
        var database = await postgres.CreateDatabaseAsync();
        var poolRole = $"pool_{database}";
        var keyFile = _files["identity.key"];
        await File.WriteAllTextAsync(
            keyFile,
            $"{Convert.ToHexString(System.Security.Cryptography.RandomNumberGenerator.GetBytes(32))}\n",
            TestContext.Current.CancellationToken
        );
        const string guidePath = "docs/row-security.md";
        var text = await File.ReadAllTextAsync(
            Path.Combine(DcpBinary.Root, guidePath),
            TestContext.Current.CancellationToken
        );
        var samples = Sample
            .Parse(guidePath, text)
            .Where(sample => sample.Language == "sql")
            .Select(sample => sample.Text.Replace("/etc/dcp/identity.key", keyFile, StringComparison.Ordinal));
        var sql = $"""
            {string.Concat(samples)}
            create role {poolRole} login password '{Users.Password}';
            grant select on invoices to {poolRole};
            -- Names must hold even for tenants that have this right.
            grant temporary on database {database} to {poolRole};
            insert into invoices values (1, 'anna'), (2, 'ben'), (3, 'anna');
            """;
        (
            await Tool.RunAsync(
                "psql",
                [
                    "--no-psqlrc",
                    "--quiet",
                    "--set=ON_ERROR_STOP=1",
                    $"host=127.0.0.1 port={postgres.Port} dbname={database} user={Users.Admin}",
                ],
                input: sql
            )
        ).EnsureSuccess();

        var config = PoolerConfig.For(postgres.Server, [("default_pool_size", 1), .. settings]);
        foreach (var user in new[] { "anna", "ben", "clerk" })
            config.Userlist[user] = Users.Password;
        config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} dbname={database} user={poolRole} password='{Users.Password}' "
            + $"identity_setting=app.user identity_key_file={keyFile} {entryOptions}";
        return await DcpProcess.StartAsync(config);
    }
}
