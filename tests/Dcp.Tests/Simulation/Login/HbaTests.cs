using Dcp.Tests.Config;

namespace Dcp.Tests.Simulation;

/// <summary>auth_type = hba: the first matching rule decides how a client logs in.</summary>
public sealed class HbaTests : IDisposable
{
    private readonly TempFolder _folder = new();

    public void Dispose() => _folder.Dispose();

    [Theory]
    [InlineData("host all all all trust", null, null)]
    [InlineData("host all all all scram-sha-256", null, null)]
    [InlineData("host all bob all trust", "28000", "no authentication method is found")]
    [InlineData("host all alice all reject\nhost all all all trust", "28000", "login rejected")]
    [InlineData("hostssl all all all trust", "28000", "no authentication method is found")]
    public async Task The_matching_rule_decides_the_login(string rules, string? sqlState, string? message)
    {
        await using var world = World.Start(WriteRulesAndGetSettings(rules));
        var client = world.BeginLogin();

        Assert.Equal((sqlState, message), (client.FatalError?.SqlState, client.FatalError?.Message));
        world.AssertClean();
    }

    [Fact]
    public async Task A_reload_applies_new_rules()
    {
        var settings = WriteRulesAndGetSettings("host all all all trust");
        await using var world = World.Start(settings);
        var existingClient = world.Login();
        _folder.Write("hba.conf", "host all all all reject");

        Assert.Null(world.Reload(new WorldOptions { Settings = settings }));
        Assert.Equal("login rejected", world.BeginLogin().FatalError?.Message);
        Assert.Equal("still", existingClient.Execute("echo still").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Each_wrong_password_is_delayed_longer()
    {
        await using var world = World.Start("auth_type = md5");
        for (var i = 0; i < 2; i++)
        {
            var guesser = world.Connect();
            guesser.LogIn("alice", "app", "wrong");
            world.Run();
            Assert.Equal(i == 0, guesser.FatalError is not null);
            if (i == 1)
                world.AdvanceSeconds(1);
            Assert.Equal("28P01", guesser.FatalError?.SqlState);
        }

        Assert.Equal("in", world.Login().Execute("echo in").Row);
        world.AssertClean();
    }

    [Theory]
    [InlineData("true", "login rejected")]
    [InlineData("database", null)]
    public async Task Only_physical_replication_matches_the_replication_keyword(string mode, string? message)
    {
        await using var world = World.Start(
            WriteRulesAndGetSettings("host replication all all reject\nhost all all all trust")
        );

        Assert.Equal(message, world.BeginLogin("alice", "app", ("replication", mode)).FatalError?.Message);
        world.AssertClean();
    }

    private string WriteRulesAndGetSettings(string rules) =>
        $"auth_type = hba\nauth_hba_file = {_folder.Write("hba.conf", rules)}";
}
