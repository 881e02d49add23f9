using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Pooler;

/// <summary>Clients that log in with a Kerberos ticket, with a real key distribution centre and psql.</summary>
public sealed class KerberosTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task A_ticket_logs_in_the_users_that_the_rules_allow()
    {
        await using var realm = await KerberosRealm.StartAsync("erin", "frank");
        await File.WriteAllTextAsync(
            _files["hba"],
            $"""
            host all clerk all gss map=staff
            host all "erin@{KerberosRealm.Name}" all gss
            host all all all gss include_realm=0 krb_realm={KerberosRealm.Name}
            """,
            TestContext.Current.CancellationToken
        );
        await File.WriteAllTextAsync(
            _files["ident"],
            $"staff frank@{KerberosRealm.Name} clerk\n",
            TestContext.Current.CancellationToken
        );
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "hba"),
            ("auth_hba_file", _files["hba"]),
            ("auth_ident_file", _files["ident"]),
            ("krb_server_keyfile", realm.KeytabPath)
        );
        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname=app user={Users.Trust}";
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command =>
            ["env", $"KRB5_CONFIG={realm.Environment["KRB5_CONFIG"]}", .. command]
        );

        await realm.LogInAsync("erin");
        Assert.Equal("1", await QueryAsync(pooler, realm, "erin"));
        Assert.Equal("1", await QueryAsync(pooler, realm, $"erin@{KerberosRealm.Name}"));
        Assert.Contains(
            "GSSAPI authentication failed",
            await QueryAsync(pooler, realm, "frank"),
            StringComparison.Ordinal
        );
        Assert.Contains(
            "GSSAPI authentication failed",
            await QueryAsync(pooler, realm, "clerk"),
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("gss: erin cannot log in as frank");

        await realm.LogInAsync("frank");
        Assert.Equal("1", await QueryAsync(pooler, realm, "clerk"));
        Assert.Equal("1", await QueryAsync(pooler, realm, "frank"));

        await realm.LogOutAsync();
        Assert.NotEqual("1", await QueryAsync(pooler, realm, "frank"));
    }

    [Fact]
    public async Task A_missing_service_key_is_logged_with_a_hint()
    {
        await using var realm = await KerberosRealm.StartAsync("erin");
        await File.WriteAllTextAsync(
            _files["hba"],
            "host all all all gss include_realm=0\n",
            TestContext.Current.CancellationToken
        );
        var config = PoolerConfig.For(
            postgres.Server,
            ("auth_type", "hba"),
            ("auth_hba_file", _files["hba"]),
            ("krb_server_keyfile", _files["missing"])
        );
        await using var pooler = await DcpProcess.StartAsync(config);

        await realm.LogInAsync("erin");
        Assert.Contains(
            "GSSAPI authentication failed",
            await QueryAsync(pooler, realm, "erin"),
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync("check that the service key is in the keytab (krb_server_keyfile)");
    }

    /// <summary>Returns "1" on success, otherwise psql's error.</summary>
    private static async Task<string> QueryAsync(PoolerProcess pooler, KerberosRealm realm, string user)
    {
        var result = await Tool.RunAsync(
            "psql",
            [
                "--no-psqlrc",
                "--no-password",
                "--tuples-only",
                "--no-align",
                "--command=select 1",
                $"host=localhost hostaddr=127.0.0.1 port={pooler.Port} dbname=app user={user} sslmode=disable",
            ],
            environment: realm.Environment
        );
        return result.ExitCode == 0 ? result.Output.Trim() : result.Error;
    }
}
