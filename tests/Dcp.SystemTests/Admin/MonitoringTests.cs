using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Admin;

/// <summary>
/// The console read from within a database, as pgbouncer_fdw does it: each response must have the column count and
/// types of the newest PgBouncer release.
/// </summary>
public sealed class MonitoringTests(PostgresFixture postgres)
{
    private const string SocketColumns =
        "type text, usr text, db text, replication text, state text, addr text, port int, local_addr text, "
        + "local_port int, connect_time timestamptz, request_time timestamptz, wait int, wait_us int, close_needed int, "
        + "ptr text, link text, remote_pid int, tls text, application_name text, prepared_statements int, id int";

    private static readonly (string Subject, string Columns)[] s_showColumns =
    [
        ("clients", SocketColumns),
        ("servers", SocketColumns),
        ("sockets", SocketColumns + FormatColumns("bigint", 7)),
        ("pools", $"db text, usr text{FormatColumns("int", 13)}, pool_mode text, load_balance_hosts text"),
        ("stats", $"db text{FormatColumns("bigint", 24)}"),
        ("stats_totals", $"db text{FormatColumns("bigint", 12)}"),
        ("stats_averages", $"db text{FormatColumns("bigint", 12)}"),
        ("totals", "name text, value bigint"),
        (
            "databases",
            "name text, host text, port int, db text, force_user text, pool_size int, min_pool_size int, "
                + "reserve_pool_size int, server_lifetime int, pool_mode text, load_balance_hosts text"
                + FormatColumns("int", 6)
        ),
        ("users", $"name text, pool_size text, reserve_pool_size text, pool_mode text{FormatColumns("int", 4)}"),
        ("lists", "list text, items int"),
        ("config", "key text, value text, standard text, changeable boolean"),
        ("dns_hosts", "hostname text, ttl bigint, addrs text"),
        ("dns_zones", "zonename text, serial text, count int"),
    ];

    [Fact]
    public async Task A_database_reads_the_console_through_dblink()
    {
        var config = PoolerConfig.For(postgres.Server, ("console_columns", "pgbouncer"));
        config.Databases["app"] = $"host=localhost port={postgres.Port}";
        await using var pooler = await DcpProcess.StartAsync(config);
        await using (var client = await pooler.ConnectAsync())
            await client.ScalarAsync("select 1");
        await using var connection = await postgres.ConnectAsync(await postgres.CreateDatabaseAsync(), Users.Admin);
        Assert.SkipUnless(
            await connection.ScalarAsync("select count(*) from pg_available_extensions where name = 'dblink'") == "1",
            "this PostgreSQL comes without dblink"
        );
        await connection.ExecuteAsync("create extension dblink");
        var consoleConninfo = $"host=127.0.0.1 port={pooler.Port} dbname=pgbouncer user={Users.Admin}";

        foreach (var (subject, columns) in s_showColumns)
        {
            var rowCount = await connection.ScalarAsync(
                $"select count(*) from dblink('{consoleConninfo}', 'show {subject}') as t({columns})"
            );
            Assert.True(rowCount != "0" || subject == "dns_zones", subject);
        }

        Assert.Contains(
            "127.0.0.1:0",
            await connection.ScalarAsync(
                $"select addrs from dblink('{consoleConninfo}', 'show dns_hosts') as t(hostname text, ttl bigint, addrs text)"
            ),
            StringComparison.Ordinal
        );

        // pgbouncer_fdw splits the version at its dots.
        const string VersionPartSql = "split_part(substring(version from '\\d.+'), '.', {0})::int";
        var versionSql = string.Join(
            " || '.' || ",
            Enumerable.Range(1, 3).Select(part => VersionPartSql.Replace("{0}", $"{part}"))
        );
        Assert.Matches(
            @"^1\.\d+\.\d+$",
            await connection.ScalarAsync(
                $"select {versionSql} from dblink('{consoleConninfo}', 'show version') as t(version text)"
            )
        );
    }

    private static string FormatColumns(string type, int count) =>
        string.Concat(Enumerable.Range(1, count).Select(number => $", {type}{number} {type}"));
}
