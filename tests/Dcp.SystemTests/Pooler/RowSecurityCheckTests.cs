using System.Security.Cryptography;
using Dcp.SystemTests.Support;
using Dcp.Tests.Conventions;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>The SQL of docs/row-security.md, and what <c>dcp check --ask</c> says about departures from it.</summary>
public sealed class RowSecurityCheckTests(PostgresFixture postgres) : IDisposable
{
    private const string GuidePath = "docs/row-security.md";

    private readonly SharedTempDirectory _files = new();
    private string _database = "";

    private string PoolRole => $"pool_{_database}";

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task The_guide_s_setup_passes_the_check()
    {
        var config = await SetUpAsync(
            "",
            "create view own with (security_invoker) as table invoices; create view outer_one as table own;"
                + "grant select on own, outer_one to POOL"
        );

        var result = (await CheckRun.RunAsync(config)).EnsureSuccess();

        Assert.DoesNotContain("database \"app\"", result.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("POOL")]
    [InlineData("public")]
    public async Task No_default_privileges_expose_the_key_or_break_the_function(string grantee)
    {
        var config = await SetUpAsync(
            $"alter default privileges grant all on tables to {grantee};"
                + $"alter default privileges grant all on schemas to {grantee};"
                + "alter default privileges revoke execute on functions from public;",
            $"revoke truncate, trigger, references on invoices from {grantee}"
        );
        await using var tenant = await postgres.ConnectAsync(_database, PoolRole);

        foreach (
            var sql in (string[])["table dcp_client.key", "truncate dcp_client.key", "create table dcp_client.t ()"]
        )
            Assert.Equal(
                "42501",
                (await Assert.ThrowsAsync<PostgresException>(() => tenant.ExecuteAsync(sql))).SqlState
            );
        Assert.DoesNotContain("database \"app\"", (await CheckRun.RunAsync(config)).Error, StringComparison.Ordinal);

        await using var owner = await postgres.ConnectAsync(_database, Users.Admin);
        await owner.ExecuteAsync($"grant pg_read_all_data to {PoolRole}");
        Assert.Equal("0", await tenant.ScalarAsync("select count(*)::text from dcp_client.key"));
    }

    [Theory]
    [InlineData("drop schema dcp_client cascade", "error", "cannot call dcp_client.name()")]
    [InlineData("update dcp_client.key set inside = outside", "error", "rejects dcp's names")]
    [InlineData(
        "create or replace function dcp_client.name() returns text language sql as "
            + "$$ select convert_from(decode(substr(current_setting('app.user'), 65), 'hex'), 'UTF8') $$",
        "error",
        "accepts a name with an invalid signature"
    )]
    [InlineData(
        "alter table dcp_client.key disable row level security; grant select (inside) on dcp_client.key to POOL",
        "error",
        "the signing key in dcp_client.key"
    )]
    [InlineData("create view k as table dcp_client.key; grant select on k to POOL", "error", "signing key in public.k")]
    [InlineData("alter table dcp_client.key disable row level security", "warning", "any grant would expose")]
    [InlineData("create role POOL_up bypassrls role POOL", "error", "bypass all policies as role pool_")]
    [InlineData("alter table invoices owner to POOL", "error", "owns public.invoices")]
    [InlineData("grant truncate on invoices to POOL", "error", "revoke them on public.invoices")]
    [InlineData("alter table invoices disable row level security", "error", "all rows of public.invoices")]
    [InlineData(
        "create table old () inherits (invoices); grant select on old to POOL",
        "error",
        "all rows of public.old"
    )]
    [InlineData(
        "create view a as table invoices; create view b as table a; grant select on b to POOL",
        "warning",
        "through public.b:"
    )]
    [InlineData("grant create on schema public to public", "warning", "revoke CREATE on schema public")]
    [InlineData("grant temporary on database :\"DBNAME\" to POOL", "warning", "revoke TEMPORARY on database")]
    [InlineData("grant execute on function pg_terminate_backend to POOL", "warning", "EXECUTE on pg_terminate_backend")]
    [InlineData("alter role POOL set row_security = off", "warning", "row_security is off")]
    [InlineData("drop policy own_rows on invoices", "warning", "no policy calls")]
    [InlineData("alter role POOL password 'other'", "error", "cannot log in: password authentication failed")]
    [InlineData("create table rates (a int); grant select on rates to POOL", "note", "no policies: public.rates")]
    public async Task A_deviation_from_the_guide_is_reported(string changeSql, string severity, string text)
    {
        var result = await CheckRun.RunAsync(await SetUpAsync("", changeSql));

        Assert.Contains(result.Error.Split('\n'), line =>
            line.Contains($" {severity}: ", StringComparison.Ordinal) && line.Contains(text, StringComparison.Ordinal)
        );
        Assert.Equal(severity == "error" ? 1 : 0, result.ExitCode);
    }

    /// <summary>Runs the guide's SQL between other statements, in which POOL stands for the pool's role.</summary>
    private async Task<PoolerConfig> SetUpAsync(string sqlBefore, string sqlAfter)
    {
        var cancellation = TestContext.Current.CancellationToken;
        _database = await postgres.CreateDatabaseAsync();
        var keyFile = _files["identity.key"];
        await File.WriteAllTextAsync(keyFile, RandomNumberGenerator.GetHexString(64), cancellation);
        var guideSql = Sample
            .Parse(GuidePath, await File.ReadAllTextAsync(Path.Combine(DcpBinary.Root, GuidePath), cancellation))
            .Where(sample => sample.Language == "sql")
            .Select(sample => sample.Text.Replace("/etc/dcp/identity.key", keyFile, StringComparison.Ordinal));
        var sql = $"""
            create role POOL login password '{Users.Password}';
            {sqlBefore}
            {string.Concat(guideSql)}
            grant select, insert, update, delete on invoices to POOL;
            {sqlAfter}
            """;
        var ownerConninfo = $"host=127.0.0.1 port={postgres.Port} dbname={_database} user={Users.Admin}";
        (await Tool.PsqlAsync(ownerConninfo, sql.Replace("POOL", PoolRole, StringComparison.Ordinal))).EnsureSuccess();

        var config = PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"));
        config.Databases["app"] =
            $"host=127.0.0.1 port={postgres.Port} dbname={_database} user={PoolRole} password='{Users.Password}' "
            + $"identity_setting=app.user identity_key_file={keyFile}";
        return config;
    }
}
