using Dcp.Tests.Config;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>A transient error that keeps coming costs few retries and log lines, and still leaves no trace.</summary>
public sealed class LastingFaultTests
{
    [Fact]
    public async Task A_failing_state_query_backs_off_and_pins_its_client_only_until_it_succeeds()
    {
        await using var world = World.Start();
        world.Database.Schema.Functions = [new("run", "begin execute $1; end") { Sets = "search_path" }];
        var client = world.Login();
        var failureCount = 0;
        world.Database.GetFault = sql =>
            sql.Contains("SELECT 's'", StringComparison.Ordinal) && ++failureCount > 0
                ? new ScriptedFault.Failure(SqlState.LockNotAvailable)
                : null;
        for (var i = 0; i < 300; i++)
        {
            client.Execute($"echo run(s{i})");
            Assert.Equal($"search_path=s{i}", client.Execute("settings").Row);
            world.AdvanceSeconds(1);
        }

        // Each attempt has a second query without the session's time limits.
        Assert.InRange(failureCount / 2, 15, 25);
        Assert.Equal(1, world.Log.Count("stays pinned until"));
        Assert.Equal(1, world.PoolStats().ActiveCount);

        world.Database.GetFault = null;
        world.AdvanceSeconds(17);
        Assert.Equal(0, world.PoolStats().ActiveCount);
        Assert.Equal("", world.Login().Execute("settings").Row);
        Assert.Equal("search_path=s299", client.Execute("settings").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task Settings_that_are_made_between_two_attempts_of_the_state_query_are_kept()
    {
        await using var world = World.Start();
        world.Database.Schema.Functions =
        [
            new("enter", "perform set_config('app.tenant', $1, false)") { Sets = "app.tenant" },
        ];
        var client = world.Login();
        world.Database.GetFault = sql =>
            sql.Contains("current_setting", StringComparison.Ordinal)
                ? new ScriptedFault.Failure(SqlState.LockNotAvailable)
                : null;
        foreach (var sql in (string[])["echo enter(5)", "set search_path to a", "set statement_timeout to 7"])
            client.Execute(sql);
        Assert.Equal(1, world.PoolStats().ActiveCount);

        world.Database.GetFault = null;
        world.AdvanceSeconds(5);

        Assert.Equal(0, world.PoolStats().ActiveCount);
        Assert.Equal("", world.Login().Execute("settings").Row);
        Assert.Equal("app.tenant=5 search_path=a statement_timeout=7", client.Execute("settings").Row);
        world.AssertClean();
    }

    [Fact]
    public async Task A_client_keeps_its_signed_identity_while_the_state_query_fails()
    {
        using TempFolder folder = new();
        var keyFile = folder.Write("identity.key", new string('a', 64));
        await using var world = World.Start(
            new WorldOptions
            {
                Databases = $"app = host=10.0.0.1 identity_setting=app.user identity_key_file={keyFile}",
            }
        );
        world.Database.Schema.Functions = [new("run", "begin execute $1; end") { Sets = "search_path" }];
        var client = world.Login();
        var identity = client.Execute("settings").Row;
        Assert.StartsWith("app.user=", identity, StringComparison.Ordinal);
        world.Database.GetFault = sql =>
            sql.Contains("SELECT 's'", StringComparison.Ordinal)
                ? new ScriptedFault.Failure(SqlState.LockNotAvailable)
                : null;

        client.Execute("echo run(a)");
        client.Execute("reset all");

        Assert.Equal(identity, client.Execute("settings").Row);
        Assert.Equal(1, world.PoolStats().ActiveCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_login_that_the_database_keeps_ending_is_a_problem()
    {
        await using var world = World.Start("admin_users = alice");
        world.Database.LoginError = ErrorFields.Fatal(SqlState.OutOfMemory, "out of memory");
        var client = world.BeginLogin();
        world.AdvanceSeconds(16);

        Assert.Equal(SqlState.OutOfMemory, client.FatalError?.SqlState);
        Assert.Contains(
            "out of memory",
            world.AssertProblems("critical login app/alice").Summary,
            StringComparison.Ordinal
        );
        world.AssertClean();
    }

    [Theory]
    [InlineData("40001", true)]
    [InlineData("40P01", true)]
    [InlineData("53100", true)]
    [InlineData("53200", true)]
    [InlineData("53300", true)]
    [InlineData("53400", false)]
    [InlineData("55006", true)]
    [InlineData("55P03", true)]
    [InlineData("55000", false)]
    [InlineData("57014", true)]
    [InlineData("57P01", true)]
    [InlineData("08P01", false)]
    [InlineData("0A000", false)]
    [InlineData("42501", false)]
    [InlineData("XX000", false)]
    [InlineData("XXC02", true)]
    [InlineData("XXUUU", false)]
    public void Only_conflicts_shortages_and_interruptions_are_transient(string sqlState, bool isTransient)
    {
        Assert.Equal(isTransient, ErrorFields.Error(sqlState, "").IsTransient);
        Assert.True(ErrorFields.Fatal(sqlState, "").IsTransient);
    }
}
