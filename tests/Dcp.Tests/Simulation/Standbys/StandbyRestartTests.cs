using System.Net;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;
using static Dcp.Tests.Simulation.ReadRoutingWorld;

namespace Dcp.Tests.Simulation;

/// <summary>A read that ends with 57P01, on a standby whose address still accepts connections.</summary>
public sealed class StandbyRestartTests
{
    private static readonly ErrorFields s_shutdown = ErrorFields.Fatal(SqlState.AdminShutdown, "terminating");

    [Theory]
    [InlineData("a proxy that keeps trying")]
    [InlineData("a proxy that answers itself")]
    [InlineData("a standby that is back at once")]
    public async Task A_read_that_a_restart_has_ended_moves_to_the_primary(string address)
    {
        await using var world = Start("statement", out var standby);
        var client = BeginRead(world, standby);

        standby.IgnoresNewConnections = address == "a proxy that keeps trying";
        if (address == "a proxy that answers itself")
            standby.SetStalled(true);
        if (address == "a standby that is back at once")
        {
            ScriptedDatabase restarted = new(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.3"), 5432));
            SetRole(restarted, isStandby: true, timeline: 1);
            standby.Route = () => restarted;
        }

        foreach (var backend in standby.Backends.ToArray())
            backend.Kill(s_shutdown);
        world.AdvanceSeconds(5);

        Assert.Null(client.ReadResponse().Error);
        Assert.Equal((1, 1), CountExecuted(world, standby, "values"));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_terminated_read_stays_ended_while_its_standby_lives(bool terminatesPoll)
    {
        await using var world = Start("statement", out var standby);
        var client = BeginRead(world, standby);
        var statement = standby.ExecutedStatements.Single(line => line.Contains("values", StringComparison.Ordinal));

        foreach (var backend in standby.Backends.ToArray())
        {
            if (terminatesPoll || statement.StartsWith($"{backend.ProcessId} ", StringComparison.Ordinal))
                backend.Kill(s_shutdown);
        }

        world.AdvanceSeconds(terminatesPoll ? 1.5 : 0.01);

        Assert.Equal(SqlState.AdminShutdown, client.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted("values"));
        world.AssertClean();
    }

    [Theory]
    [InlineData(SqlState.InvalidAuthorization)]
    [InlineData(SqlState.TooManyConnections)]
    [InlineData(SqlState.InsufficientPrivilege)]
    [InlineData(SqlState.ObjectNotInPrerequisiteState)]
    public async Task The_terminated_read_of_a_role_that_is_locked_out_stays_ended(string refusal)
    {
        await using var world = Start("statement", out var standby);
        var client = BeginRead(world, standby);

        standby.LoginError = ErrorFields.Fatal(refusal, "locked out");
        foreach (var backend in standby.Backends.ToArray())
            backend.Kill(s_shutdown);
        world.AdvanceSeconds(5);

        Assert.Equal(SqlState.AdminShutdown, client.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted("values"));
    }

    [Fact]
    public async Task A_read_that_a_timeout_has_ended_stays_ended_on_a_silent_standby()
    {
        await using var world = Start("statement", out var standby);
        var client = BeginRead(world, standby);

        standby.IgnoresNewConnections = true;
        foreach (var backend in standby.Backends.ToArray())
            backend.Kill(ErrorFields.Fatal(SqlState.TransactionTimeout, "too long"));
        world.AdvanceSeconds(5);

        Assert.Equal(SqlState.TransactionTimeout, client.FatalError?.SqlState);
        Assert.Empty(world.Database.GetExecuted("values"));
    }

    private static SimClient BeginRead(World world, ScriptedDatabase standby)
    {
        var client = Login(world);
        standby.HangOnText = ReadSql;
        client.SendQuery(ReadSql);
        world.AdvanceSeconds(0.1);
        Assert.Equal((0, 1), CountExecuted(world, standby, "values"));
        return client;
    }
}
