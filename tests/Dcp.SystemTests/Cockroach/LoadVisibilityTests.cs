using Dcp.SystemTests.Cockroach.Fake;
using Dcp.SystemTests.Support;
using Dcp.Workload;
using Dcp.Workload.Connections;
using Dcp.Workload.Workloads;

namespace Dcp.SystemTests.Cockroach;

/// <summary>A load ends only when follower reads see it.</summary>
public sealed class LoadVisibilityTests(PostgresFixture postgres)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Fact]
    public async Task A_follower_read_after_init_is_later_than_the_load()
    {
        var database = await postgres.CreateDatabaseAsync();
        using FakeCluster cluster = new(postgres.Port, new() { FollowerReadAge = TimeSpan.FromSeconds(2) });

        // The simulator lacks CREATE STATISTICS, so the second init finds the table of the first.
        await InitAsync($"127.0.0.1:{postgres.Port}");
        await using var connection = await OpenAsync(cluster, database);
        await connection.ExecuteAsync("insert into dcp_ledger (written_at) values (now())");
        await InitAsync($"{cluster.Address}");

        Assert.Equal(
            "1",
            await connection.ScalarAsync(
                "select count(*) from dcp_ledger as of system time follower_read_timestamp() where written_at < now()"
            )
        );

        Task InitAsync(string address) =>
            new WorkloadSetup(TimeProvider.System).RunAsync(
                "ledger",
                $"postgresql://{Users.Admin}@{address}/{database}?sslmode=disable",
                new Dictionary<string, string>(),
                new Progress<string>(),
                Cancellation
            );
    }

    [Fact]
    public async Task A_table_that_follower_reads_cannot_find_yet_is_waited_for()
    {
        var database = await postgres.CreateDatabaseAsync();
        var readCount = 0;
        using FakeCluster cluster = new(
            postgres.Port,
            new()
            {
                FollowerReadAge = TimeSpan.Zero,
                Admit = (_, sql) =>
                {
                    if (sql.Contains("FROM late", StringComparison.Ordinal))
                        Interlocked.Increment(ref readCount);
                    return true;
                },
            }
        );
        await using var connection = await OpenAsync(cluster, database);
        await using var other = await postgres.ConnectAsync(database, Users.Admin);

        var wait = FollowerReadBarrier.WaitAsync(
            connection,
            Dialect.CockroachDb,
            "late",
            TimeProvider.System,
            Cancellation
        );
        await Eventually.TrueAsync(() => Task.FromResult(wait.IsCompleted || Volatile.Read(ref readCount) > 4));

        Assert.False(wait.IsCompleted, $"{wait.Exception}");
        await other.ExecuteAsync("create table late (a int)");
        await wait;
    }

    private static async Task<Npgsql.NpgsqlConnection> OpenAsync(FakeCluster cluster, string database)
    {
        var uri = PostgresUri.Parse($"postgresql://{Users.Admin}@{cluster.Address}/{database}?sslmode=disable");
        Npgsql.NpgsqlConnection connection = new(uri.Settings.ConnectionString);
        await connection.OpenAsync(Cancellation);
        return connection;
    }
}
