using System.Net;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Frontends;
using Dcp.Tests.Config;

namespace Dcp.Tests.Simulation;

/// <summary>
/// accept_proxy_from: clients behind a load balancer are known by their own address. In this world every connection
/// comes from 10.0.0.9.
/// </summary>
public sealed class ProxiedClientTests : IDisposable
{
    private const string AcceptProxySetting = "accept_proxy_from = 10.0.0.0/24";

    private static readonly IPEndPoint s_clientEndPoint = new(IPAddress.Parse("203.0.113.7"), 4711);
    private static readonly IPEndPoint s_poolerEndPoint = new(IPAddress.Parse("198.51.100.1"), 6432);

    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData(ProxyProtocol.V1)]
    [InlineData(ProxyProtocol.V2)]
    public async Task HBA_rules_the_log_and_application_name_use_the_client_s_real_address(ProxyProtocol version)
    {
        var hbaPath = _folder.Write("hba.conf", "host all all 203.0.113.7/32 trust\nhost all all all reject");
        await using var world = World.Start(
            $"{AcceptProxySetting}\nauth_type = hba\nauth_hba_file = {hbaPath}\napplication_name_add_host = 1"
        );
        var client = ConnectWithHeader(world, version, s_clientEndPoint);

        Assert.True(client.IsLoggedIn, $"{client.FatalError}");
        Assert.Equal("app - 203.0.113.7:4711", client.Parameters["application_name"]);
        Assert.Equal(1, world.Log.Count("app/alice@203.0.113.7:4711 login attempt"));
        var other = ConnectWithHeader(world, version, new IPEndPoint(IPAddress.Parse("203.0.113.8"), 1));
        Assert.Equal("login rejected", other.FatalError?.Message);
        world.AssertClean();
    }

    [Fact]
    public async Task Wrong_passwords_slow_down_their_own_sender_and_not_the_others_behind_the_balancer()
    {
        await using var world = World.Start($"{AcceptProxySetting}\nauth_type = md5");
        for (var i = 0; i < 4; i++)
        {
            ConnectWithHeader(world, ProxyProtocol.V2, s_clientEndPoint, "wrong");
            world.AdvanceSeconds(1);
        }

        var repeatedAttempt = ConnectWithHeader(world, ProxyProtocol.V2, s_clientEndPoint, "wrong");
        var other = ConnectWithHeader(
            world,
            ProxyProtocol.V2,
            new IPEndPoint(IPAddress.Parse("203.0.113.8"), 1),
            "wrong"
        );
        Assert.Null(repeatedAttempt.FatalError);
        Assert.Equal("28P01", other.FatalError?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData("PROXY UNKNOWN\r\n")]
    [InlineData("\r\n\r\n\0\r\nQUIT\n\x20\0\0\0")]
    public async Task A_LOCAL_or_UNKNOWN_header_keeps_the_balancer_s_address(string header)
    {
        await using var world = World.Start(AcceptProxySetting);
        var client = world.Connect();
        client.SendBytes(Encoding.Latin1.GetBytes(header));
        client.LogIn("alice", "app", World.Password);
        world.Run();

        Assert.True(client.IsLoggedIn);
        Assert.Equal(1, world.Log.Count("app/alice@10.0.0.9:"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_header_may_come_byte_by_byte()
    {
        await using var world = World.Start(AcceptProxySetting);
        var client = world.Connect();
        foreach (var headerByte in ProxyHeader.Write(ProxyProtocol.V2, s_clientEndPoint, s_poolerEndPoint))
        {
            client.SendBytes([headerByte]);
            world.Run();
        }

        client.LogIn("alice", "app", World.Password);
        world.Run();
        Assert.True(client.IsLoggedIn);
        Assert.Equal(1, world.Log.Count("app/alice@203.0.113.7:4711 login attempt"));
        world.AssertClean();
    }

    [Fact]
    public async Task Without_a_header_a_balancer_s_client_is_rejected_and_the_log_reports_why()
    {
        await using var world = World.Start(AcceptProxySetting);
        var client = world.BeginLogin();

        Assert.Equal("28000", client.FatalError?.SqlState);
        Assert.Equal("login rejected", client.FatalError?.Message);
        const string reason = "connections from 10.0.0.9 must begin with a PROXY header (accept_proxy_from)";
        Assert.Equal(1, world.Log.Count($"login failed: {reason}"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_cancel_request_needs_no_header_as_it_has_a_secret_of_its_own()
    {
        await using var world = World.Start(AcceptProxySetting);
        var client = ConnectWithHeader(world, ProxyProtocol.V1, s_clientEndPoint);
        client.SendQuery("sleep 1000");
        world.Run();
        world.Cancel(client);
        world.AdvanceSeconds(1);

        Assert.Equal("57014", client.ReadResponse().Error?.SqlState);
        world.AssertClean();
    }

    [Theory]
    [InlineData("")]
    [InlineData("accept_proxy_from = 10.0.0.10, 192.0.2.0/24, 2001:db8::/32")]
    [WholeRequests("dcp closes the connection before the rest of a split packet has arrived.")]
    public async Task A_header_from_an_untrusted_address_is_rejected_and_logged(string settings)
    {
        await using var world = World.Start(settings);
        foreach (var version in (ProxyProtocol[])[ProxyProtocol.V1, ProxyProtocol.V2])
        {
            var client = ConnectWithHeader(world, version, s_clientEndPoint);
            Assert.True(client.IsClosed);
            Assert.Null(client.FatalError);
        }

        Assert.Equal(2, world.Log.Count("login failed: PROXY header not allowed from 10.0.0.9 (accept_proxy_from)"));
        Assert.Equal(0, world.Log.Count("203.0.113.7"));
        Assert.Contains(world.Pooler.Host.Log.CloseCounts.All, entry =>
            entry is { Reason: "PROXY header not allowed from", Count: 2 }
        );
        world.AssertClean();
    }

    [Theory]
    [InlineData("PROXY TCP4 nonsense\r\n", "PROXY header is invalid")]
    [InlineData("PROXY TCP4 203.0.113.7", "PROXY header is incomplete")]
    public async Task A_broken_header_ends_the_connection(string header, string reason)
    {
        await using var world = World.Start(AcceptProxySetting);
        var client = world.Connect();
        client.SendBytes(Encoding.Latin1.GetBytes(header));
        client.Close();
        world.Run();

        Assert.Equal(1, world.Log.Count($"login failed: {reason}"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_cannot_send_a_second_header()
    {
        await using var world = World.Start(AcceptProxySetting);
        var client = world.Connect();
        client.SendBytes(ProxyHeader.Write(ProxyProtocol.V1, s_clientEndPoint, s_poolerEndPoint));
        client.SendBytes(ProxyHeader.Write(ProxyProtocol.V1, new IPEndPoint(IPAddress.Loopback, 1), s_poolerEndPoint));
        client.LogIn("alice", "app", World.Password);
        world.Run();

        Assert.True(client.IsClosed);
        Assert.Equal(1, world.Log.Count("login failed: PROXY header not allowed from 203.0.113.7"));
        world.AssertClean();
    }

    [Fact]
    public async Task A_connection_that_sends_no_header_is_closed_after_client_login_timeout()
    {
        await using var world = World.Start($"{AcceptProxySetting}\nclient_login_timeout = 5");
        var client = world.Connect();
        world.AdvanceSeconds(6);

        Assert.True(client.IsClosed);
        world.AssertClean();
    }

    private static SimClient ConnectWithHeader(
        World world,
        ProxyProtocol version,
        IPEndPoint clientEndPoint,
        string password = World.Password
    )
    {
        var client = world.Connect();
        client.SendBytes(ProxyHeader.Write(version, clientEndPoint, s_poolerEndPoint));
        client.LogIn("alice", "app", password);
        world.Run();
        return client;
    }
}
