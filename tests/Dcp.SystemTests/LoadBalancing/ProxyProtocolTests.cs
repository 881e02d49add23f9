using System.Net;
using System.Net.Sockets;
using System.Text;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.LoadBalancing;

/// <summary>PROXY headers between the real HAProxy and dcp, in and out: all three see the same client.</summary>
public sealed class ProxyProtocolTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("send-proxy", "send_proxy_v2")]
    [InlineData("send-proxy-v2", "send_proxy")]
    public async Task The_client_s_address_goes_from_HAProxy_through_dcp_to_HAProxy(
        string inboundOption,
        string outboundOption
    )
    {
        var (frontPort, dcpPort, backPort) = (Ports.Reserve(), Ports.Reserve(), Ports.Reserve());
        await using var haproxy = await HaproxyProcess.StartAsync(
            $"""
            global
              log stdout format raw daemon
            defaults
              mode tcp
              log global
              timeout connect 5s
              timeout client 30s
              timeout server 30s
            listen front
              bind 127.0.0.1:{frontPort}
              log-format "front %ci:%cp"
              server dcp 127.0.0.1:{dcpPort} {inboundOption}
            listen back
              bind 127.0.0.1:{backPort} accept-proxy
              log-format "back %ci:%cp"
              server database 127.0.0.1:{postgres.Port}
            """,
            frontPort
        );
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{dcpPort}\naccept_proxy = 1\nserver haproxy = 127.0.0.1:{backPort} "
            + $"{outboundOption}\n";
        await using var pooler = await DcpProcess.StartAsync(config);
        var conninfo = $"host=127.0.0.1 port={frontPort} dbname=app user={Users.Trust} sslmode=disable";
        var result = await Eventually.MatchAsync(
            () => Tool.PsqlAsync(conninfo, "select 42"),
            psql => psql.ExitCode == 0
        );

        Assert.Equal("42\n", result.Output);
        await Eventually.TrueAsync(
            () =>
                ParseAddresses(haproxy.Log, "front ")
                    .Intersect(ParseAddresses(haproxy.Log, "back "))
                    .Any(address => CreateLogLineRegex(address).IsMatch(pooler.Log)),
            () => $"{haproxy.Log}\n{pooler.Log}"
        );
    }

    [Theory]
    [InlineData("send-proxy", "disable")]
    [InlineData("send-proxy-v2", "require")]
    public async Task A_pooler_behind_HAProxy_reports_the_real_client_address(string sendProxyOption, string sslMode)
    {
        using CertificateFiles files = new();
        var (certificate, key) = files.Issue("localhost");
        var (frontPort, port) = (Ports.Reserve(), Ports.Reserve());
        await using var haproxy = await HaproxyProcess.StartAsync(
            $"""
            global
              log stdout format raw daemon
            defaults
              mode tcp
              log global
              option logasap
              timeout connect 5s
              timeout client 30s
              timeout server 30s
            listen front
              bind 127.0.0.1:{frontPort}
              log-format "front %ci:%cp"
              server dcp 127.0.0.1:{port} {sendProxyOption} source 127.0.0.9
            """,
            frontPort
        );
        var config = PoolerConfig.For(
            postgres.Server,
            ("accept_proxy_from", "127.0.0.9"),
            ("application_name_add_host", 1),
            ("client_tls_sslmode", "allow"),
            ("client_tls_cert_file", certificate),
            ("client_tls_key_file", key)
        );
        await using var pooler = await DcpProcess.StartAsync(config, port);
        await using NpgsqlConnection client = new(
            $"{Connections.GetConnectionString(frontPort, "app", Users.Trust)};SSL Mode={sslMode}"
        );
        await client.OpenAsync(TestContext.Current.CancellationToken);

        var applicationName = (await client.ScalarAsync("show application_name"))!;
        var address = applicationName[(applicationName.LastIndexOf(' ') + 1)..];
        await Eventually.TrueAsync(() => ParseAddresses(haproxy.Log, "front ").Contains(address), () => haproxy.Log);
        Assert.Contains(
            $"|{address.Replace(':', '|')}|",
            (await pooler.ConsoleAsync("SHOW CLIENTS")).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        await pooler.WaitForLogAsync($"app/{Users.Trust}@{address} login attempt");
    }

    [Theory]
    [InlineData("PROXY UNKNOWN\r\n", "login failed")]
    [InlineData("\0\0\0\u0027\0\u0003\0\0user\0trust_user\0database\0lost\0\0", "db=lost")]
    public async Task A_connection_that_is_reset_at_once_neither_warns_nor_counts_as_local(
        string payload,
        string forbiddenLogText
    )
    {
        using CertificateFiles files = new();
        var config = PoolerConfig.For(
            postgres.Server,
            ("accept_proxy_from", "127.0.0.9"),
            ("auth_type", "hba"),
            ("auth_hba_file", files.Write("hba.conf", "local all all trust\nhost app,pgbouncer all all trust\n"))
        );
        await using var pooler = await DcpProcess.StartAsync(config);
        pooler.Signal(Signals.Stop);
        try
        {
            for (var i = 0; i < 20; i++)
            {
                using Socket socket = new(AddressFamily.InterNetwork, SocketType.Stream, ProtocolType.Tcp);
                socket.LingerState = new LingerOption(true, 0);
                socket.Bind(IPEndPoint.Parse("127.0.0.9:0"));
                await socket.ConnectAsync(IPAddress.Loopback, pooler.Port, TestContext.Current.CancellationToken);
                await socket.SendAsync(Encoding.Latin1.GetBytes(payload), TestContext.Current.CancellationToken);
                socket.Close(0);
            }
        }
        finally
        {
            pooler.Signal(Signals.Cont);
        }

        (await Tool.PsqlAsync(pooler.Conninfo(), "select 1")).EnsureSuccess();
        await pooler.WaitForLogAsync("login attempt: db=app");
        Assert.DoesNotContain(forbiddenLogText, await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    private static IEnumerable<string> ParseAddresses(string log, string prefix) =>
        log.Split('\n')
            .Where(line => line.StartsWith(prefix, StringComparison.Ordinal))
            .Select(line => line[prefix.Length..].Trim());

    private static Regex CreateLogLineRegex(string address) =>
        new($@" {Regex.Escape(address)} \[[^\]]*\] in in/haproxy ");
}
