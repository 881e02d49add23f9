using Dcp.Server.Session;

namespace Dcp.Tests.Simulation.Pipelining;

[WholeRequests("A client that waits for the rest of its request is not in the queue yet")]
public sealed class StandbyPacketTests
{
    [Theory]
    [InlineData(Protocol.Simple)]
    [InlineData(Protocol.Unnamed)]
    public async Task A_standby_needs_no_guard_and_a_read_that_it_rejects_runs_on_the_primary(Protocol protocol)
    {
        await using var world = ReadRoutingWorld.Start("statement", out var standby);
        var readers = Enumerable.Range(0, 8).Select(_ => new Reader(ReadRoutingWorld.Login(world), protocol)).ToArray();
        standby.GetError = sql => sql == "select echo 6" ? "0A000" : null;
        for (var round = 0; round < 2; round++)
        {
            // The first four reads fill the standby's pool.
            foreach (var (i, reader) in readers.Index())
            {
                reader.Send(i < 4 ? $"select sleep {30 + i}" : $"select echo {i}");
                world.Run();
            }

            world.AdvanceSeconds(0.1);
            Assert.Equal(
                ["slept", "slept", "slept", "slept", "4", "5", "6", "7"],
                readers.Select(reader => FullPool.TakeOutcome(reader.Client))
            );
        }

        Assert.InRange(FullPool.CountFollowers(world).Served, 3, 6);
        Assert.DoesNotContain(standby.ExecutedStatements, sql =>
            sql.Contains(FollowerGuard.Sql, StringComparison.Ordinal)
        );
        Assert.Equal(
            2,
            world.Database.ExecutedStatements.Count(sql => sql.EndsWith("echo 6", StringComparison.Ordinal))
        );
        Assert.DoesNotContain(world.Log.Lines, line =>
            line.Contains("did not complete a read", StringComparison.Ordinal)
        );
    }
}
