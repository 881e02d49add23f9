using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Clients;

/// <summary>
/// The clients that come with PostgreSQL: psql, pgbench in all its protocols, pg_dump and pg_restore. pgbench gets one
/// thread per client, because PREPARE blocks a thread's other clients, whose transactions may hold all servers.
/// </summary>
[Trait("Category", "Smoke")]
public sealed class PostgresClientTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("simple")]
    [InlineData("extended")]
    [InlineData("prepared")]
    public async Task Pgbench_works_in_every_protocol(string protocol)
    {
        await using var pooler = await DriverTestPooler.StartAsync(postgres);
        await PgbenchAsync(pooler, ["-i", "-s", "1", "-q"]);
        var result = await PgbenchAsync(pooler, ["-M", protocol, "-c", "8", "-j", "8", "-t", "25", "--no-vacuum"]);
        Assert.Equal(200, Tool.ParsePgbenchTransactionCount(result));
        Assert.Contains("number of failed transactions: 0 ", result.Output, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("extended")]
    [InlineData("prepared")]
    public async Task Pgbench_works_with_pipelines(string protocol)
    {
        await using var pooler = await DriverTestPooler.StartAsync(postgres);
        var script = Path.GetTempFileName();
        try
        {
            var selects = string.Concat(Enumerable.Range(1, 20).Select(n => $"select {n} + :client_id;\n"));
            await File.WriteAllTextAsync(
                script,
                $"\\startpipeline\n{selects}\\endpipeline\n",
                TestContext.Current.CancellationToken
            );
            var result = await PgbenchAsync(
                pooler,
                ["-n", "-M", protocol, "-f", script, "-c", "8", "-j", "8", "-t", "25"]
            );
            Assert.Equal(200, Tool.ParsePgbenchTransactionCount(result));
        }
        finally
        {
            File.Delete(script);
        }
    }

    [Fact]
    public async Task A_dump_is_taken_and_restored_through_the_pooler()
    {
        await using var pooler = await DriverTestPooler.StartAsync(postgres);
        var targetDatabase = await postgres.CreateDatabaseAsync();
        const string sql =
            "create table t(a int primary key, b text); insert into t select g, repeat('x', g) from generate_series(1, 500) g; create view v as select * from t; create index on t(b);";
        (await Tool.PsqlAsync(pooler.Uri, sql)).EnsureSuccess();
        var dumpFile = Path.GetTempFileName();
        try
        {
            (await RunPostgresToolAsync("pg_dump", ["-Fc", "-f", dumpFile, pooler.Uri])).EnsureSuccess();
            var targetUri = pooler.Uri.Replace($"/{pooler.Database}", $"/{targetDatabase}", StringComparison.Ordinal);
            (
                await RunPostgresToolAsync(
                    "pg_restore",
                    ["--no-owner", "--no-privileges", "--no-comments", "--schema=public", "-d", targetUri, dumpFile]
                )
            ).EnsureSuccess();
            await using var direct = await postgres.ConnectAsync(targetDatabase, Users.Admin);
            Assert.Equal("125250", await direct.ScalarAsync("select sum(length(b)) from public.v"));
        }
        finally
        {
            File.Delete(dumpFile);
        }
    }

    [Fact]
    public async Task Psql_s_internal_queries_work()
    {
        await using var pooler = await DriverTestPooler.StartAsync(postgres);
        const string sql = """
            create table t(a int primary key, b text);
            \copy t from program 'seq -f "%g,x" 1 100' with (format csv)
            \d t
            \dt
            \l
            select count(*) as n from t \gset
            select :n + 1;
            begin; insert into t values (1000, 'x'); rollback;
            \copy (select * from t) to program 'cat > /dev/null'
            \encoding
            """;
        var result = await Tool.PsqlAsync(pooler.Uri, sql);
        result.EnsureSuccess();
        Assert.Contains("101", result.Output, StringComparison.Ordinal);
        Assert.Contains("UTF8", result.Output, StringComparison.Ordinal);
    }

    private static async Task<ToolResult> PgbenchAsync(DriverTestPooler pooler, string[] arguments)
    {
        var result = await Tool.PgbenchAsync(
            ["-h", "127.0.0.1", "-p", $"{pooler.Port}", "-U", Users.Scram, .. arguments, pooler.Database],
            TimeSpan.FromMinutes(5),
            Users.Password
        );
        result.EnsureSuccess();
        return result;
    }

    private static Task<ToolResult> RunPostgresToolAsync(string program, string[] arguments) =>
        Tool.RunAsync(Path.Combine(PostgresPrograms.FindDirectory(), program), arguments);
}
