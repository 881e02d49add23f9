using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Tests.Simulation;

/// <summary>The TCP settings that dcp sends at a login, so that the database notices when dcp's host dies.</summary>
public sealed class KeepAliveTests
{
    private const string DefaultTcpSettings = "0 0 0 0";

    [Theory]
    [InlineData("", "", "4 4 14 60000")]
    [InlineData("server_keepalive_timeout = 10", "", "1 1 9 10000")]
    [InlineData("server_keepalive_timeout = 1", "", "1 1 3 4000")]
    [InlineData("server_keepalive_timeout = 0", "", DefaultTcpSettings)]
    [InlineData("", "server_keepalive_timeout=2min", "8 8 14 120000")]
    [InlineData("", "flavor=cockroachdb check=none", DefaultTcpSettings)]
    public async Task The_keepalive_timeout_sets_the_session_s_TCP_defaults(
        string setting,
        string entryOptions,
        string expected
    )
    {
        await using var world = World.Start(
            new WorldOptions { Settings = setting, Databases = $"app = host=10.0.0.1 {entryOptions}" }
        );
        var client = world.Login();

        Assert.Equal(expected, ShowTcpSettings(client));
        client.Execute("reset all");
        Assert.Equal(expected, ShowTcpSettings(client));
        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task The_shared_LISTEN_connection_gets_the_same_settings()
    {
        await using var world = World.Start("server_keepalive_timeout = 10");
        world.Login().Execute("listen a");

        var settings = world
            .Database.Backends.Select(backend => backend.Parameters)
            .Single(one => one["application_name"] == "dcp listens");
        Assert.Equal(("1", "10000"), (settings["tcp_keepalives_idle"], settings["tcp_user_timeout"]));
        world.AssertClean();
    }

    [Fact]
    public void The_probes_span_four_fifths_of_the_timeout_and_fail_at_its_end()
    {
        for (var seconds = 10; seconds <= short.MaxValue; seconds++)
        {
            var (idle, interval, count) = ServerKeepAlive.GetProbeTiming(TimeSpan.FromSeconds(seconds));
            Assert.Equal(seconds, idle + (count * interval));
            Assert.InRange(5 * (count - 1) * interval, 4 * seconds, 5 * seconds);
            Assert.InRange(count, 1, sbyte.MaxValue);
        }
    }

    [Fact]
    public async Task A_host_that_rejects_the_settings_gets_them_only_once()
    {
        await using var world = World.Start();
        world.Database.Defaults.Remove("tcp_user_timeout");

        world.OccupyServers(2);

        Assert.Equal("0", world.Login().Execute("show tcp_keepalives_idle").Row);
        Assert.Equal(3, world.Database.LoginCount);
        Assert.Equal(1, world.Log.Count("it rejects the settings"));
        world.AssertClean();
    }

    [Theory]
    [InlineData("", "4 4 14 0", 3)]
    [InlineData("server_keepalive_timeout = 45", "3 3 14 45000", 2)]
    public async Task By_default_a_host_behind_a_proxy_gets_only_keepalives(
        string setting,
        string expected,
        int expectedLogins
    )
    {
        await using var world = World.Start(setting);
        world.Database.IsBehindProxy = true;

        world.OccupyServers(2);

        Assert.Equal(expected, ShowTcpSettings(world.Login()));
        Assert.Equal(expectedLogins, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_wrong_password_is_not_tried_twice()
    {
        await using var world = World.Start();
        world.Database.LoginError = ErrorFields.Fatal(SqlState.InvalidPassword, "wrong password");

        Assert.NotNull(world.BeginLogin().FatalError);

        Assert.Equal(1, world.Database.LoginCount);
        world.AssertClean();
    }

    private static string ShowTcpSettings(SimClient client) =>
        string.Join(
            ' ',
            from name in new[] { "keepalives_idle", "keepalives_interval", "keepalives_count", "user_timeout" }
            select client.Execute($"show tcp_{name}").Row
        );
}
