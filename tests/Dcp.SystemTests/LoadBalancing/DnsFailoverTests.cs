using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A failover by DNS: the database's name gets another address while dcp has servers at the old one. dcp resolves the
/// name with an /etc/hosts file that only this test sees.
/// </summary>
public sealed class DnsFailoverTests : IDisposable
{
    private const string HostName = "db.test.example";

    private readonly string _directory = Directory.CreateTempSubdirectory("dcp-test-move-").FullName;

    public void Dispose() => Directory.Delete(_directory, recursive: true);

    [Fact]
    public async Task Servers_at_a_stale_DNS_address_are_replaced_and_no_client_notices()
    {
        string[] namespaceArgs = ["--map-root-user", "--mount"];
        Assert.SkipUnless(
            (await Tool.RunAsync("unshare", [.. namespaceArgs, "true"])).ExitCode == 0,
            "no mount namespace can be made here"
        );
        File.SetUnixFileMode(_directory, (UnixFileMode)0b111_101_101);
        var hostsFile = Path.Combine(_directory, "hosts");
        await WriteHostsFileAsync(hostsFile, "127.0.0.2");
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Hba = ["local all all trust", "host all all 127.0.0.0/8 trust"],
                Settings = new Dictionary<string, string> { ["listen_addresses"] = "127.0.0.1,127.0.0.2,127.0.0.3" },
            }
        );
        var config = PoolerConfig.For(server, ("pool_mode", "transaction"), ("dns_max_ttl", 1));
        config.Databases["app"] = $"host={HostName} port={server.Port} dbname=app";
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command =>
            [
                "unshare",
                .. namespaceArgs,
                "sh",
                "-c",
                $"mount --bind {hostsFile} /etc/hosts && exec \"$0\" \"$@\"",
                .. command,
            ]
        );
        await using var client = await pooler.ConnectAsync();
        const string addressSql = "select host(inet_server_addr())";
        Assert.Equal("127.0.0.2", await client.ScalarAsync(addressSql));

        await WriteHostsFileAsync(hostsFile, "127.0.0.3");
        await pooler.WaitForConsoleAsync("SHOW SERVERS", servers =>
            !servers.Contains("127.0.0.2", StringComparison.Ordinal)
        );

        Assert.Equal("127.0.0.3", await client.ScalarAsync(addressSql));
    }

    private static Task WriteHostsFileAsync(string file, string address) =>
        File.WriteAllTextAsync(
            file,
            $"127.0.0.1 localhost\n{address} {HostName}\n",
            TestContext.Current.CancellationToken
        );
}
