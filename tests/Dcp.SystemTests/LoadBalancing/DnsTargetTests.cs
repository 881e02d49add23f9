using System.Globalization;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A server given by name, whose addresses change while dcp runs: asked of the system's own resolver, on a host whose
/// /etc/hosts is the test's.
/// </summary>
public sealed class DnsTargetTests(PostgresFixture postgres) : IDisposable
{
    private const string Name = "db.test.example";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-names-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task All_addresses_of_a_name_are_used_and_new_ones_are_picked_up()
    {
        await ClusterHosts.SkipIfImpossibleAsync();
        File.SetUnixFileMode(_directory, (UnixFileMode)0b111_111_111);
        var database = await postgres.CreateDatabaseAsync();
        await using var hosts = await ClusterHosts.StartAsync(3);
        await using var two = await ClusterPooler.StartAsync(hosts, 2, CreateConfig(database), "");
        await using var three = await ClusterPooler.StartAsync(hosts, 3, CreateConfig(database), "");
        var names = Path.Combine(_directory, "hosts");
        await WriteHostsFileAsync(names, 2);
        (await hosts.RunAsync(1, "mount", "--bind", names, "/etc/hosts")).EnsureSuccess();
        var config = CreateConfig(database);
        config.Settings["dns_max_ttl"] = "1";
        await using var front = await ClusterPooler.StartAsync(
            hosts,
            1,
            config,
            $"""
            [frontend in]
            bind = {Path.Combine(_directory, ".s.PGSQL.5433")}
            server db = {Name}:6432
            """
        );
        await WaitUntilUsedAsync(front, database, 2);

        await WriteHostsFileAsync(names, 2, 3);
        await WaitUntilUsedAsync(front, database, 2, 3);

        await WriteHostsFileAsync(names, 3);
        await WaitUntilUsedAsync(front, database, 3);
    }

    /// <summary>Replaces the file atomically: a reader finds the old or the new content, never an empty file.</summary>
    private static async Task WriteHostsFileAsync(string file, params int[] nodes)
    {
        var text =
            $"127.0.0.1 localhost\n{string.Concat(nodes.Select(node => $"{ClusterHosts.Address(node)} {Name}\n"))}".PadRight(
                500,
                '\n'
            );
        using var handle = File.OpenHandle(file, FileMode.OpenOrCreate, FileAccess.Write, FileShare.ReadWrite);
        await RandomAccess.WriteAsync(handle, Encoding.ASCII.GetBytes(text), 0, TestContext.Current.CancellationToken);
    }

    /// <summary>
    /// Connects again and again, of which none may fail, until those addresses are the targets and each gets
    /// connections.
    /// </summary>
    private async Task WaitUntilUsedAsync(ClusterPooler front, string database, params int[] nodes)
    {
        string[] expected = [.. nodes.Select(node => $"{ClusterHosts.Address(node)}:6432")];
        Dictionary<string, int> before = [];
        var last = "";
        await Eventually.TrueAsync(
            AreAllUsedAsync,
            () => $"Expected: {string.Join(' ', expected)}\n{last}\n{front.Log}",
            seconds: 120
        );

        async Task<bool> AreAllUsedAsync()
        {
            var response = await Tool.PsqlAsync(
                $"host={_directory} port=5433 dbname={database} user={Users.Trust}",
                "select 1"
            );
            Assert.Equal("1\n", response.EnsureSuccess().Output);
            var targets = (await front.ConsoleAsync("SHOW TARGETS")).EnsureSuccess();
            last = targets.Output;
            var now = targets
                .Lines.Select(line => line.Split('|'))
                .Where(cells => cells[0] == "in")
                .ToDictionary(cells => cells[3], cells => int.Parse(cells[11], CultureInfo.InvariantCulture));
            if (!now.Keys.Order().SequenceEqual(expected))
                return false;
            if (before.Count == 0)
                before = now;
            return expected.All(address => now[address] > before[address]);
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
