using System.Globalization;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A server given by name, whose addresses change while dcp runs: it is resolved by the system's resolver, on a host
/// whose /etc/hosts the test controls.
/// </summary>
public sealed class DnsTargetTests(PostgresFixture postgres) : IDisposable
{
    private const string HostName = "db.test.example";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-names-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task All_addresses_of_a_name_are_used_and_new_ones_are_picked_up()
    {
        await ClusterHosts.SkipIfUnsupportedAsync();
        File.SetUnixFileMode(_directory, (UnixFileMode)0b111_111_111);
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        await using var node2 = await ClusterPooler.StartAsync(hosts, 2, CreateConfig(database), "");
        await using var node3 = await ClusterPooler.StartAsync(hosts, 3, CreateConfig(database), "");
        var hostsFile = Path.Combine(_directory, "hosts");
        await WriteHostsFileAsync(hostsFile, 2);
        (await hosts.RunAsync(1, "mount", "--bind", hostsFile, "/etc/hosts")).EnsureSuccess();
        var config = CreateConfig(database);
        config.Settings["dns_max_ttl"] = "1";
        await using var balancer = await ClusterPooler.StartAsync(
            hosts,
            1,
            config,
            $"""
            [frontend in]
            bind = {Path.Combine(_directory, ".s.PGSQL.5433")}
            server db = {HostName}:6432
            """
        );
        await WaitUntilUsedAsync(balancer, database, 2);

        await WriteHostsFileAsync(hostsFile, 2, 3);
        await WaitUntilUsedAsync(balancer, database, 2, 3);

        await WriteHostsFileAsync(hostsFile, 3);
        await WaitUntilUsedAsync(balancer, database, 3);
    }

    /// <summary>Replaces the file atomically: a reader finds the old or the new content, never an empty file.</summary>
    private static async Task WriteHostsFileAsync(string file, params int[] nodes)
    {
        var text =
            $"127.0.0.1 localhost\n{string.Concat(nodes.Select(node => $"{ClusterHosts.GetAddress(node)} {HostName}\n"))}".PadRight(
                500,
                '\n'
            );
        using var handle = File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        await RandomAccess.WriteAsync(handle, Encoding.ASCII.GetBytes(text), 0, TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// Connects repeatedly until exactly these nodes are targets and each gets connections. No attempt may fail.
    /// </summary>
    private async Task WaitUntilUsedAsync(ClusterPooler balancer, string database, params int[] nodes)
    {
        string[] expectedAddresses = [.. nodes.Select(node => $"{ClusterHosts.GetAddress(node)}:6432")];
        Dictionary<string, int> initialCounts = [];
        var lastOutput = "";
        await Eventually.TrueAsync(
            AreAllUsedAsync,
            () => $"Expected: {string.Join(' ', expectedAddresses)}\n{lastOutput}\n{balancer.Log}",
            seconds: 120
        );

        async Task<bool> AreAllUsedAsync()
        {
            var response = await Tool.PsqlAsync(
                $"host={_directory} port=5433 dbname={database} user={Users.Trust}",
                "select 1"
            );
            Assert.Equal("1\n", response.EnsureSuccess().Output);
            var targets = (await balancer.ConsoleAsync("SHOW TARGETS")).EnsureSuccess();
            lastOutput = targets.Output;
            var counts = targets
                .Lines.Select(line => line.Split('|'))
                .Where(cells => cells[0] == "in")
                .ToDictionary(cells => cells[3], cells => int.Parse(cells[11], CultureInfo.InvariantCulture));
            if (!counts.Keys.Order().SequenceEqual(expectedAddresses))
                return false;
            if (initialCounts.Count == 0)
                initialCounts = counts;
            return expectedAddresses.All(address => counts[address] > initialCounts[address]);
        }
    }

    private PoolerConfig CreateConfig(string database)
    {
        PoolerConfig config = new();
        config.Databases[database] = $"host={postgres.Server.SocketDirectory} port={postgres.Port}";
        config.Settings["listen_addr"] = "*";
        return config;
    }
}
