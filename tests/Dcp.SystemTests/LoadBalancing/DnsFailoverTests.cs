using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>
/// A failover by DNS: the database's name gets another address while dcp has servers at the old one. dcp resolves the
/// name with an /etc/hosts file that only this test sees.
/// </summary>
public sealed class DnsFailoverTests : IDisposable
{
    private const string HostName = "db.test.example";

    private readonly PrivateHosts _hosts = new();

    public void Dispose() => _hosts.Dispose();

    [Fact]
    public async Task Servers_at_a_stale_DNS_address_are_replaced_and_no_client_notices()
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        _hosts.Set($"127.0.0.2 {HostName}");
        await using var server = await PostgresServer.StartAsync(
            new PostgresOptions
            {
                Hba = ["local all all trust", "host all all 127.0.0.0/8 trust"],
                Settings = new Dictionary<string, string> { ["listen_addresses"] = "127.0.0.1,127.0.0.2,127.0.0.3" },
            }
        );
        var config = PoolerConfig.For(server, ("pool_mode", "transaction"), ("dns_max_ttl", 1));
        config.Databases["app"] = $"host={HostName} port={server.Port} dbname=app";
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command => _hosts.Wrap(command));
        await using var client = await pooler.ConnectAsync();
        const string addressSql = "select host(inet_server_addr())";
        Assert.Equal("127.0.0.2", await client.ScalarAsync(addressSql));

        _hosts.Set($"127.0.0.3 {HostName}");
        await pooler.WaitForConsoleAsync("SHOW SERVERS", servers =>
            !servers.Contains("127.0.0.2", StringComparison.Ordinal)
        );

        Assert.Equal("127.0.0.3", await client.ScalarAsync(addressSql));
    }
}
