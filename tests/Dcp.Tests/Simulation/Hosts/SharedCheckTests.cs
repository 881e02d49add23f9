using Dcp.Server.Targets;
using Dcp.Wire;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>The databases of one host share its health check, but not each other's problems.</summary>
public sealed class SharedCheckTests
{
    private const string CheckOptions = "host=10.0.0.1 check=query inter=1s fall=2 rise=1";
    private const string EntryOptions = $"{CheckOptions} check_user=alice";

    private static readonly string[] s_databaseNames = [.. Enumerable.Range(0, 8).Select(number => $"d{number}")];

    [Theory]
    [InlineData("check_query='echo ok'", 0)]
    [InlineData("", 0)]
    [InlineData("", 7)]
    [InlineData("", 8)]
    public async Task Fallback_databases_share_one_check_even_if_they_do_not_exist(
        string extraOptions,
        int missingCount
    )
    {
        await using var world = Start($"* = {EntryOptions} {extraOptions}");
        foreach (var name in s_databaseNames)
            world.Login(database: name).Terminate();
        world.Database.Databases = s_databaseNames[missingCount..];
        world.AdvanceSeconds(10);

        Assert.InRange(CountLoginsInTenSeconds(world), 9, 11);
        Assert.Empty(GetDownDatabases(world));
        world.AssertClean();
    }

    [Theory]
    [InlineData("check_user=alice", 1)]
    [InlineData("check_user=alice target_session_attrs=primary", 1)]
    [InlineData("check_user=bob", 2)]
    public async Task Entries_with_the_same_check_user_share_a_check(string firstEntryOptions, int expectedChecks)
    {
        await using var world = Start($"first = {CheckOptions} {firstEntryOptions}\n{CreateEntries()}");

        Assert.InRange(CountLoginsInTenSeconds(world), 9 * expectedChecks, 11 * expectedChecks);
        world.AssertClean();
    }

    [Theory]
    [InlineData("", 8)]
    [InlineData("check_dbname=postgres", 1)]
    public async Task A_custom_check_query_runs_per_database_unless_check_dbname_is_set(
        string extraOptions,
        int expectedChecks
    )
    {
        await using var world = Start(CreateEntries($"check_query='echo ok' {extraOptions}"));

        Assert.InRange(CountLoginsInTenSeconds(world), 9 * expectedChecks, 11 * expectedChecks);
        world.AssertClean();
    }

    [Theory]
    [InlineData(null)]
    [InlineData(SqlState.CannotConnectNow)]
    [InlineData(SqlState.TooManyConnections)]
    public async Task All_databases_go_down_and_up_with_their_host(string? loginSqlState)
    {
        await using var world = Start(CreateEntries());
        if (loginSqlState is null)
            world.Database.StopListening();
        else
            world.Database.LoginError = ErrorFields.Fatal(loginSqlState, "not now");
        world.AdvanceSeconds(2.2);
        Assert.Equal(s_databaseNames, GetDownDatabases(world));

        world.Database.LoginError = null;
        if (loginSqlState is null)
            world.Database.Start();
        world.AdvanceSeconds(1.1);
        Assert.Empty(GetDownDatabases(world));
        world.AssertClean();
    }

    [Fact]
    public async Task Only_the_database_that_rejects_the_check_is_down()
    {
        await using var world = Start(CreateEntries());
        world.Database.Databases = s_databaseNames[1..];
        world.AdvanceSeconds(11);
        Assert.Equal(["d0"], GetDownDatabases(world));
        Assert.All(s_databaseNames[1..], name => Assert.Equal(0, GetTarget(world, name).Health!.Report.FailureCount));

        world.Database.Databases = null;
        world.AdvanceSeconds(1.1);
        Assert.Empty(GetDownDatabases(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_wrong_password_takes_no_host_down_and_is_a_problem_of_its_own_entry()
    {
        await using var world = World.Start(
            new WorldOptions
            {
                Databases =
                    $"good = host=10.0.0.1 check=query user=alice password='{World.Password}'\n"
                    + "bad = host=10.0.0.1 check=query user=alice password=wrong",
                Settings = "admin_users = alice",
            }
        );
        world.Database.AuthMethod = LoginMethod.Md5;
        world.Database.Secrets["alice"] = World.Password;
        world.AdvanceSeconds(20);

        Assert.Empty(GetDownDatabases(world));
        Assert.Contains("check_password", world.AssertProblems("warning check bad").Remedy, StringComparison.Ordinal);
        world.AssertClean();
    }

    [Fact]
    public async Task A_check_lasts_as_long_as_one_entry_needs_it()
    {
        await using var world = Start(CreateEntries());
        world.Reload(new WorldOptions { Databases = $"d7 = {EntryOptions}" });
        Assert.InRange(CountLoginsInTenSeconds(world), 9, 11);

        world.Reload(new WorldOptions { Databases = "d7 = host=10.0.0.1" });
        Assert.Equal(0, CountLoginsInTenSeconds(world));
        world.AssertClean();
    }

    private static string CreateEntries(string extraOptions = "") =>
        string.Join('\n', s_databaseNames.Select(name => $"{name} = {EntryOptions} {extraOptions}"));

    private static World Start(string databases)
    {
        var world = World.Start(new WorldOptions { Databases = databases });
        world.AdvanceSeconds(2);
        return world;
    }

    private static int CountLoginsInTenSeconds(World world)
    {
        var loginsBefore = world.Database.LoginCount;
        world.AdvanceSeconds(10);
        return world.Database.LoginCount - loginsBefore;
    }

    private static TargetState GetTarget(World world, string name) =>
        world.Pools.Registry.Databases.Single(database => database.Name == name).Targets!.States[0];

    private static string[] GetDownDatabases(World world) =>
        [
            .. from database in world.Pools.Registry.Databases
            where database.Targets is { States: [{ IsUp: false }] }
            orderby database.Name
            select database.Name,
        ];
}
