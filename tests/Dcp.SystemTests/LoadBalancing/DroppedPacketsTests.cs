using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A target whose packets are dropped, so connections are neither accepted, refused nor closed.
/// </summary>
public sealed class DroppedPacketsTests(PostgresFixture postgres) : IDisposable
{
    private const string IptablesPath = "/usr/sbin/iptables";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-drop-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task A_host_that_drops_packets_fails_no_new_client_and_is_found_down()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        Prerequisites.RequirePackages("iptables");
        File.SetUnixFileMode(_directory, (UnixFileMode)0b111_111_111);
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        var listRulesResult = await hosts.RunAsync(2, IptablesPath, "-L", "INPUT");
        if (listRulesResult.ExitCode != 0)
            Assert.Skip($"packets cannot be dropped in a network namespace here: {listRulesResult.Error.Trim()}");
        await using var node2 = await ClusterPooler.StartAsync(hosts, 2, CreateConfig(database), "");
        await using var node3 = await ClusterPooler.StartAsync(hosts, 3, CreateConfig(database), "");
        var socketPath = Path.Combine(_directory, ".s.PGSQL.5433");
        await using var balancer = await ClusterPooler.StartAsync(
            hosts,
            1,
            CreateConfig(database),
            $"""
            [frontend in]
            bind = {socketPath}
            timeout connect = 2s
            default_server = inter=500 fall=2 rise=1 check_timeout=30s
            server two = {ClusterHosts.GetAddress(2)}:6432 check check_timeout=3s
            server three = {ClusterHosts.GetAddress(3)}:6432 check
            """
        );
        await balancer.WaitForConsoleAsync("SHOW TARGETS", targets =>
            targets.Contains("in|frontend|two|", StringComparison.Ordinal)
            && !targets.Contains("|DOWN", StringComparison.Ordinal)
        );
        await ConnectRepeatedlyAsync(database, 6);
        var counts = await GetConnectionCountsAsync(balancer);
        Assert.Equal([3, 3], counts);

        (
            await hosts.RunAsync(2, IptablesPath, "-A", "INPUT", "-p", "tcp", "--dport", "6432", "-j", "DROP")
        ).EnsureSuccess();
        await ConnectRepeatedlyAsync(database, 6);
        await balancer.WaitForConsoleAsync("SHOW TARGETS", targets =>
            targets.Contains("|DOWN|", StringComparison.Ordinal) && targets.Contains("L4TOUT", StringComparison.Ordinal)
        );
        await balancer.WaitForLogAsync("server in/two is DOWN, reason: L4TOUT");
        await ConnectRepeatedlyAsync(database, 4);

        (await hosts.RunAsync(2, IptablesPath, "-F", "INPUT")).EnsureSuccess();
        await balancer.WaitForConsoleAsync("SHOW TARGETS", targets =>
            !targets.Contains("|DOWN", StringComparison.Ordinal)
        );
        var countBefore = (await GetConnectionCountsAsync(balancer))[0];
        await ConnectRepeatedlyAsync(database, 6);
        Assert.True((await GetConnectionCountsAsync(balancer))[0] > countBefore, "the host that is back gets nothing");
    }

    private PoolerConfig CreateConfig(string database)
    {
        PoolerConfig config = new();
        config.Databases[database] = $"host={postgres.Server.SocketDirectory} port={postgres.Port}";
        config.Settings["listen_addr"] = "*";
        return config;
    }

    /// <summary>Runs queries one after the other, each on a new connection. All must succeed.</summary>
    private async Task ConnectRepeatedlyAsync(string database, int times)
    {
        for (var i = 0; i < times; i++)
            Assert.Equal(
                "1\n",
                (await Tool.PsqlAsync($"host={_directory} port=5433 dbname={database} user={Users.Trust}", "select 1"))
                    .EnsureSuccess()
                    .Output
            );
    }

    /// <summary>Connections that each server was given.</summary>
    private static async Task<int[]> GetConnectionCountsAsync(ClusterPooler balancer)
    {
        var targets = (await balancer.ConsoleAsync("SHOW TARGETS")).EnsureSuccess();
        return
        [
            .. targets
                .Lines.Select(line => line.Split('|'))
                .Where(cells => cells[0] == "in")
                .Select(cells => int.Parse(cells[11], System.Globalization.CultureInfo.InvariantCulture)),
        ];
    }
}
