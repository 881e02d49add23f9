namespace Dcp.Tests.Simulation;

/// <summary>Slow statements in the log (log_slow_statements).</summary>
public sealed class SlowStatementTests
{
    private const string Settings = "log_slow_statements = 1\ndefault_pool_size = 1";

    [Fact]
    public async Task A_slow_statement_is_logged_with_its_times_and_without_its_values()
    {
        await using var world = World.Start(Settings);
        var (one, two) = (world.Login(), world.Login());
        one.SendQuery("sleep 900");
        world.AdvanceSeconds(2);
        Assert.Empty(GetSlowStatementLines(world));

        one.SendQuery("sleep 2000");
        world.Run();
        two.SendExtended("sleep 500");
        world.AdvanceSeconds(4);

        Assert.Equal(
            [
                "2000 ms (0 waiting for a server, 2000 in the database, 0 sending): sleep ?",
                "2500 ms (2000 waiting for a server, 500 in the database, 0 sending): sleep ?",
            ],
            GetSlowStatementLines(world)
        );
        world.AssertClean();
    }

    [Fact]
    public async Task Time_for_which_a_client_does_not_read_is_logged_as_sending()
    {
        await using var world = World.Start(Settings);
        var client = world.Login();
        client.PauseReading();
        client.SendQuery("rows 1 3000000");
        world.AdvanceSeconds(3);
        client.ResumeReading();
        world.Run();

        Assert.Equal(
            "3000 ms (0 waiting for a server, 0 in the database, 3000 sending): rows ? ?",
            Assert.Single(GetSlowStatementLines(world))
        );
        world.AssertClean();
    }

    [Fact]
    public async Task A_reload_switches_the_log_on_and_off_for_connected_clients()
    {
        await using var world = World.Start();
        var client = world.Login();
        client.SendQuery("sleep 2000");
        world.AdvanceSeconds(3);
        Assert.Empty(GetSlowStatementLines(world));
        world.Reload(new WorldOptions { Settings = Settings });
        client.SendQuery("sleep 2000");
        world.AdvanceSeconds(3);
        Assert.Single(GetSlowStatementLines(world));
        world.Reload(new WorldOptions());
        client.SendQuery("sleep 2000");
        world.AdvanceSeconds(3);

        Assert.Single(GetSlowStatementLines(world));
        world.AssertClean();
    }

    private static IEnumerable<string> GetSlowStatementLines(World world)
    {
        const string prefix = "slow statement: ";
        return world
            .Log.Lines.Where(line => line.Contains(prefix, StringComparison.Ordinal))
            .Select(line => line[(line.IndexOf(prefix, StringComparison.Ordinal) + prefix.Length)..]);
    }
}
