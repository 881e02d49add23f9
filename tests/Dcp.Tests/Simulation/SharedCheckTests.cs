using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>The databases of one host share its health check, but not each other's problems.</summary>
public sealed class SharedCheckTests
{
    private const string Check = "host=10.0.0.1 check=query inter=1s fall=2 rise=1";
    private const string Host = $"{Check} check_user=alice";

    private static readonly string[] s_names = [.. Enumerable.Range(0, 8).Select(number => $"d{number}")];

    [Theory]
    [InlineData("check_query='echo ok'", 0)]
    [InlineData("", 0)]
    [InlineData("", 7)]
    [InlineData("", 8)]
    public async Task Fallback_databases_share_one_check_even_if_they_do_not_exist(string keys, int missing)
    {
        await using var world = Start($"* = {Host} {keys}");
        foreach (var name in s_names)
            world.Login(database: name).Terminate();
        world.Database.Databases = s_names[missing..];
        world.AdvanceSeconds(10);

        Assert.InRange(LoginsInTenSeconds(world), 9, 11);
        Assert.Empty(GetDownDatabases(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData("check_user=alice", 1)]
    [InlineData("check_user=alice target_session_attrs=primary", 1)]
    [InlineData("check_user=bob", 2)]
    public async Task Entries_share_a_check_for_each_login(string firstKeys, int checks)
    {
        await using var world = Start($"first = {Check} {firstKeys}\n{Entries()}");

        Assert.InRange(LoginsInTenSeconds(world), 9 * checks, 11 * checks);
        world.AssertClean();
    }

    [Theory]
    [InlineData("", 8)]
    [InlineData("check_dbname=postgres", 1)]
    public async Task The_own_query_of_an_entry_runs_in_its_database(string keys, int checks)
    {
        await using var world = Start(Entries($"check_query='echo ok' {keys}"));

        Assert.InRange(LoginsInTenSeconds(world), 9 * checks, 11 * checks);
        world.AssertClean();
    }

    [Theory]
    [InlineData(null)]
    [InlineData(SqlState.CannotConnectNow)]
    [InlineData(SqlState.TooManyConnections)]
    public async Task All_databases_follow_their_host_at_once(string? rejection)
    {
        await using var world = Start(Entries());
        if (rejection is null)
            world.Database.StopListening();
        else
            world.Database.Rejection = ErrorFields.Fatal(rejection, "not now");
        world.AdvanceSeconds(2.2);
        Assert.Equal(s_names, GetDownDatabases(world));

        world.Database.Rejection = null;
        if (rejection is null)
            world.Database.Start();
        world.AdvanceSeconds(1.1);
        Assert.Empty(GetDownDatabases(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_database_that_rejects_the_check_is_down_alone()
    {
        await using var world = Start(Entries());
        world.Database.Databases = s_names[1..];
        world.AdvanceSeconds(11);
        Assert.Equal(["d0"], GetDownDatabases(world));
        Assert.All(s_names[1..], name => Assert.Equal(0, GetTarget(world, name).Health!.Report.Failures));

        world.Database.Databases = null;
        world.AdvanceSeconds(1.1);
        Assert.Empty(GetDownDatabases(world));
        world.AssertClean();
    }

    [Fact]
    public async Task An_entry_with_a_wrong_password_is_down_alone()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases =
                    $"good = host=10.0.0.1 check=query user=alice password='{World.Password}'\n"
                    + "bad = host=10.0.0.1 check=query user=alice password=wrong",
            }
        );
        world.Database.Method = LoginMethod.Md5;
        world.Database.Secrets["alice"] = World.Password;
        world.AdvanceSeconds(20);

        Assert.Equal(["bad"], GetDownDatabases(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_check_lasts_as_long_as_one_entry_needs_it()
    {
        await using var world = Start(Entries());
        world.Reload(new WorldOptions { Databases = $"d7 = {Host}" });
        Assert.InRange(LoginsInTenSeconds(world), 9, 11);

        world.Reload(new WorldOptions { Databases = "d7 = host=10.0.0.1" });
        Assert.Equal(0, LoginsInTenSeconds(world));
        world.AssertClean();
    }

    private static string Entries(string keys = "") =>
        string.Join('\n', s_names.Select(name => $"{name} = {Host} {keys}"));

    private static World Start(string databases)
    {
        var world = World.Start(new WorldOptions { Databases = databases });
        world.AdvanceSeconds(2);
        return world;
    }

    private static int LoginsInTenSeconds(World world)
    {
        var before = world.Database.LoginCount;
        world.AdvanceSeconds(10);
        return world.Database.LoginCount - before;
    }

    private static TargetState GetTarget(World world, string name) =>
        world.Pools.Registry.Databases.Single(database => database.Name == name).Targets!.Members[0];

    private static string[] GetDownDatabases(World world) =>
        [
            .. from database in world.Pools.Registry.Databases
            where database.Targets is { Members: [{ IsUp: false }] }
            orderby database.Name
            select database.Name,
        ];
}
