using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Dcp.Tests.Admin;
using Dcp.Tests.Config;

namespace Dcp.Tests.Web;

/// <summary>The web server applies configuration reloads.</summary>
public sealed class WebServerReloadTests
{
    [Fact]
    public async Task Removing_the_web_section_denies_all_access()
    {
        await using var web = await WebHarness.StartAsync();
        var host = web.Harness.Pooler.Host;

        host.Registry.Apply(host.Registry.Config with { Web = null }, host.Pools);

        Assert.Equal(401, (await web.SendAsync(HttpMethod.Get, "/api/status")).Status);
        Assert.Equal(401, (await web.GetAsync("/metrics")).Status);
    }

    [Fact]
    public async Task Removing_all_web_users_does_not_allow_anonymous_access()
    {
        await using var web = await WebHarness.StartAsync();
        var host = web.Harness.Pooler.Host;

        var configWithoutUsers = host.Registry.Config.Web! with { Users = [] };
        host.Registry.Apply(host.Registry.Config with { Web = configWithoutUsers }, host.Pools);

        Assert.Equal(401, (await web.SendAsync(HttpMethod.Get, "/api/status")).Status);
    }

    [Fact]
    public async Task A_reload_starts_moves_and_stops_the_web_server()
    {
        using TempFolder folder = new();
        var file = folder.Write("dcp.ini", PoolerHarness.BaseConfig);
        await using var harness = await PoolerHarness.StartAsync(configFile: file);
        await harness.Pooler.StartWebAsync();
        int[] ports = [Ports.Reserve(), Ports.Reserve()];
        foreach (var port in (int[])[.. ports, 0])
        {
            folder.Write(
                "dcp.ini",
                port == 0 ? PoolerHarness.BaseConfig : $"{PoolerHarness.BaseConfig}\n[web]\nlisten = 127.0.0.1:{port}\n"
            );
            Assert.Null(harness.Pooler.Reload());
            await harness.Pooler.Web.ConfigureAsync();

            Assert.Equal([.. ports.Where(one => one == port)], ports.Where(IsOpen));
        }
    }

    [Fact]
    public async Task A_malformed_chunked_body_gets_a_400()
    {
        await using var web = await WebHarness.StartAsync();
        using TcpClient client = new("127.0.0.1", web.Client.BaseAddress!.Port);
        await using var stream = client.GetStream();
        await stream.WriteAsync(
            "POST /api/login HTTP/1.1\r\nHost: localhost\r\nContent-Type: application/json\r\nTransfer-Encoding: chunked\r\n\r\nno length\r\n"u8.ToArray(),
            TestContext.Current.CancellationToken
        );

        using StreamReader response = new(stream);
        Assert.StartsWith(
            "HTTP/1.1 400 ",
            await response.ReadLineAsync(TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );
    }

    private static bool IsOpen(int port)
    {
        try
        {
            using TcpClient client = new("127.0.0.1", port);
            return true;
        }
        catch (SocketException)
        {
            return false;
        }
    }

    [Theory]
    [InlineData("192.0.2.77")]
    [InlineData("no.such.host.invalid")]
    public async Task An_unavailable_listen_address_is_reported_as_a_problem(string host)
    {
        await using var harness = await PoolerHarness.StartAsync(
            $"[web]\nlisten = {host}:1\ninsecure = no-auth, no-tls"
        );

        await harness.Pooler.StartWebAsync();

        var problem = Assert.Single(harness.Pooler.Log.Problems.All);
        Assert.StartsWith($"[web]: cannot listen on {host}:1: ", problem.Text, StringComparison.Ordinal);
    }
}
