using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Tls;

/// <summary>A PostgreSQL with one database that requires TLS, one that forbids it, and one that allows both.</summary>
public sealed class EncryptionFixture : IAsyncLifetime
{
    private readonly CertificateFiles _certificates = new();

    public PostgresServer Server { get; private set; } = null!;

    public async ValueTask InitializeAsync() =>
        Server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Databases = ["secret", "open", "both"],
                Hba =
                [
                    "hostssl secret all 127.0.0.1/32 trust",
                    "hostnossl open all 127.0.0.1/32 trust",
                    "host both all 127.0.0.1/32 trust",
                    $"host all {Users.Admin} 127.0.0.1/32 trust",
                    "host all all 127.0.0.1/32 reject",
                ],
                Settings = await _certificates.IssueForServerAsync("database"),
            }
        );

    public async ValueTask DisposeAsync()
    {
        await Server.DisposeAsync();
        _certificates.Dispose();
    }
}

/// <summary>
/// server_tls_sslmode is libpq's sslmode: what each mode does with each kind of host is compared with psql.
/// </summary>
[Trait("Category", "Smoke")]
public sealed class EncryptionTests(EncryptionFixture fixture) : IClassFixture<EncryptionFixture>
{
    private const string IsSslSql = "select ssl from pg_stat_ssl where pid = pg_backend_pid()";

    public static TheoryData<string, string> Cases =>
        new MatrixTheoryData<string, string>(["disable", "allow", "prefer", "require"], ["secret", "open", "both"]);

    [Theory]
    [MemberData(nameof(Cases))]
    public async Task A_server_is_reached_with_or_without_TLS_as_psql_reaches_it(string sslMode, string database)
    {
        var direct = await Tool.PsqlAsync(
            $"host=127.0.0.1 port={fixture.Server.Port} dbname={database} user={Users.Trust} sslmode={sslMode}",
            IsSslSql
        );
        var config = PoolerConfig.For(fixture.Server, ("server_tls_sslmode", sslMode));
        await using var pooler = await DcpProcess.StartAsync(config);

        var pooled = await Tool.PsqlAsync(pooler.Conninfo(database), IsSslSql);

        Assert.Equal(direct.Output, pooled.Output);
        Assert.Equal(
            direct.Error.Length > 0,
            pooled.Error.Contains("pg_hba.conf rejects connection", StringComparison.Ordinal)
        );
        if (direct.Output.Length == 0)
            return;

        // A cancel request reaches the server in this mode too.
        await using var client = await pooler.ConnectAsync(database);
        await using var directAdmin = await fixture.Server.ConnectAsync(database, Users.Admin);
        await using NpgsqlCommand sleepCommand = new("select pg_sleep(100)", client);
        await sleepCommand.CancelSleepAsync(directAdmin);
    }
}
