using System.Globalization;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Balance;

/// <summary>One address for reads and writes, and the lag of standbys, on a real primary with two standbys.</summary>
public sealed class ReadsTests
{
    [Fact]
    public async Task The_lag_of_standbys_is_measured_and_one_that_is_behind_gets_no_clients()
    {
        await using var cluster = await ClusterFixture.StartAsync();
        // Every user may run this query.
        var config = cluster.Config(
            $"target_session_attrs=prefer-standby max_lag=500ms check_user={Users.Trust}",
            ("default_pool_size", 6)
        );
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync();
        await pooler.UntilAsync("SHOW TARGETS", targets => Lags(targets).Count(lag => lag is >= 0 and < 500) == 2);

        await using var standby = await cluster.Standbys[0].ConnectAsync("postgres", Users.Admin);
        await standby.ExecuteAsync("select pg_wal_replay_pause()");
        await using (var primary = await cluster.Primary.ConnectAsync("app", Users.Trust))
            await primary.ExecuteAsync("create table t (a int)");
        await pooler.WaitForLogAsync($"server app/127.0.0.1:{cluster.Standbys[0].Port} is too far behind");
        await pooler.UntilAsync("SHOW TARGETS", targets => targets.Contains("|lag ", StringComparison.Ordinal));
        // The other standby may still be behind by less than max_lag.
        await using (var other = await cluster.Standbys[1].ConnectAsync("app", Users.Trust))
        {
            while (await other.ScalarAsync("select count(*) from pg_class where relname = 't'") != "1")
                await Task.Delay(20, TestContext.Current.CancellationToken);
        }

        Assert.Equal("0", await client.ScalarAsync("select count(*) from t"));

        await standby.ExecuteAsync("select pg_wal_replay_resume()");
        await pooler.WaitForLogAsync($"server app/127.0.0.1:{cluster.Standbys[0].Port} has caught up");
    }

    [Fact]
    public async Task Clients_that_read_at_once_what_they_have_written_find_it()
    {
        await using var cluster = await ClusterFixture.StartAsync();
        await using (var primary = await cluster.Primary.ConnectAsync("app", Users.Trust))
            await primary.ExecuteAsync("create table t (client int, number int)");
        await using var pooler = await DcpProcess.StartAsync(
            cluster.Config("reads=statement check_user=postgres", ("default_pool_size", 4))
        );
        var missed = await Task.WhenAll(Enumerable.Range(0, 8).Select(number => WriteAndReadAsync(pooler, number)));
        Assert.Equal(0, missed.Sum());
        var reads = (await pooler.ConsoleAsync("SHOW READS")).EnsureSuccess().Output;
        Assert.True(OnStandbys(reads) > 8 * 20, reads);
    }

    [Fact]
    public async Task Clients_find_what_they_have_written_while_another_process_takes_over()
    {
        await using var cluster = await ClusterFixture.StartAsync();
        await using (var primary = await cluster.Primary.ConnectAsync("app", Users.Trust))
            await primary.ExecuteAsync("create table t (client int, number int)");
        using OpenDirectory shared = new();
        var config = cluster.Config(
            "reads=statement check_user=postgres",
            ("default_pool_size", 4),
            ("unix_socket_dir", shared.Path)
        );
        await using var old = await DcpProcess.StartAsync(config);
        var work = Task.WhenAll(Enumerable.Range(0, 8).Select(number => WriteAndReadAsync(old, number)));
        await old.UntilAsync("SHOW READS", reads => OnStandbys(reads) > 20);
        await using var successor = await DcpProcess.TakeOverAsync(config, old);
        Assert.Equal(0, await old.WaitForExitAsync());
        Assert.Equal(0, (await work).Sum());
        var after = (await successor.ConsoleAsync("SHOW READS")).EnsureSuccess().Output;
        Assert.True(OnStandbys(after) > 20, after);
    }

    [Fact]
    public async Task Another_client_sees_a_write_by_its_position()
    {
        await using var cluster = await ClusterFixture.StartAsync();
        await using var pooler = await DcpProcess.StartAsync(
            cluster.Config("reads=statement check_user=postgres", ("default_pool_size", 4))
        );
        await using var writer = await pooler.ConnectAsync();
        await using var reader = await pooler.ConnectAsync();
        await writer.ExecuteAsync("create table t (a int)");
        await cluster.CopiedAsync();
        await UntilOnStandbyAsync(reader);
        foreach (var standby in cluster.Standbys)
        {
            await using var admin = await standby.ConnectAsync("postgres", Users.Admin);
            await admin.ExecuteAsync("select pg_wal_replay_pause()");
        }

        await writer.ExecuteAsync("insert into t values (1)");
        var position = await writer.ScalarAsync("show dcp.position");
        await reader.ExecuteAsync($"set dcp.min_position = '{position}'");
        Assert.Equal("1", await reader.ScalarAsync("select count(*) from t"));
        foreach (var standby in cluster.Standbys)
        {
            await using var admin = await standby.ConnectAsync("postgres", Users.Admin);
            await admin.ExecuteAsync("select pg_wal_replay_resume()");
        }

        await UntilOnStandbyAsync(reader);
        Assert.Equal("1", await reader.ScalarAsync("select count(*) from t"));
        var refused = await Assert.ThrowsAsync<PostgresException>(() =>
            reader.ExecuteAsync("set dcp.min_position = 'soon'")
        );
        Assert.Equal("22023", refused.SqlState);
    }

    [Fact]
    public async Task A_statement_that_a_standby_cannot_run_in_a_transaction_runs_on_the_primary_next_time()
    {
        await using var cluster = await ClusterFixture.StartAsync();
        await using var pooler = await DcpProcess.StartAsync(cluster.Config("reads=declared check_user=postgres"));
        foreach (
            var (sql, state) in new[] { ("declare c cursor with hold for select 1", "0A000"), ("notify news", "25006") }
        )
        {
            await using var client = await pooler.ConnectAsync();
            await pooler.UntilAsync("SHOW TARGETS", targets => Lags(targets).Count() == 2);
            await client.ExecuteAsync("begin read only");
            for (var i = 0; i < 50 && await client.ScalarAsync("show in_hot_standby") != "on"; i++)
            {
                await client.ExecuteAsync("commit");
                await Task.Delay(100, TestContext.Current.CancellationToken);
                await client.ExecuteAsync("begin read only");
            }

            Assert.Equal("on", await client.ScalarAsync("show in_hot_standby"));
            var refused = await Assert.ThrowsAsync<PostgresException>(() => client.ExecuteAsync(sql));
            Assert.Equal(state, refused.SqlState);
            await client.ExecuteAsync("rollback");
            await client.ExecuteAsync("begin read only");
            await client.ExecuteAsync(sql);
            Assert.Equal("off", await client.ScalarAsync("show in_hot_standby"));
            await client.ExecuteAsync("commit; close all");
        }
    }

    private static async Task UntilOnStandbyAsync(NpgsqlConnection client)
    {
        while (await client.ScalarAsync("select pg_catalog.current_setting('in_hot_standby')") != "on")
            await Task.Delay(20, TestContext.Current.CancellationToken);
    }

    /// <summary>Returns how often a row was missing. Half of the clients read on another connection.</summary>
    private static async Task<int> WriteAndReadAsync(PoolerProcess pooler, int client)
    {
        await using var connection = await pooler.ConnectAsync();
        await using var other = await pooler.ConnectAsync();
        foreach (var one in (NpgsqlConnection[])[connection, other])
            await one.ExecuteAsync($"set dcp.session = 'user-{client}'");
        var reader = client % 2 == 0 ? connection : other;
        var missed = 0;
        for (var i = 1; i <= 20; i++)
        {
            await connection.ExecuteAsync($"insert into t values ({client}, {i})");
            // Tries intervals up to the time after which a standby answers, and longer ones.
            var from = 0;
            for (var reads = 0; reads < 200 && from < 5; reads++)
            {
                var seen = await reader.ScalarAsync(
                    "select count(*) || ' ' || pg_catalog.current_setting('in_hot_standby') from t "
                        + $"where client = {client}"
                );
                missed += seen!.StartsWith($"{i} ", StringComparison.Ordinal) ? 0 : 1;
                if (seen.EndsWith("on", StringComparison.Ordinal))
                    from++;
                else
                    await Task.Delay(5, TestContext.Current.CancellationToken);
            }
        }

        return missed;
    }

    /// <summary>The number of reads that ran on standbys.</summary>
    private static int OnStandbys(string reads) =>
        reads.Split('|') is [_, _, var count, ..] ? int.Parse(count, CultureInfo.InvariantCulture) : 0;

    /// <summary>Lags of the standbys, in milliseconds.</summary>
    private static IEnumerable<int> Lags(string targets) =>
        from line in targets.Split('\n', StringSplitOptions.RemoveEmptyEntries)
        let cells = line.Split('|')
        where cells[^3].Length > 0
        select int.Parse(cells[^3], CultureInfo.InvariantCulture);
}
