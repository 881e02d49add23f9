using Dcp.Server.Pools;
using Dcp.Tests.Config;
using Dcp.Tests.Simulation.Random;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Pipelining;

/// <summary>
/// One read of a packet stalls, and something happens meanwhile: before the deadline or after it, and at each
/// position. The pool's other server becomes free at once.
/// </summary>
public sealed class InterruptedPacketTests
{
    private const int ReadCount = 5;
    private const string StallSql = "select sleep 1000";

    public enum Incident
    {
        None,
        Terminated,
        Reset,
        Canceled,
        Disconnected,
        SecondRequest,
        Paused,
        Reconnected,
        TakenOver,
    }

    public static TheoryData<Incident> Incidents { get; } = [.. Enum.GetValues<Incident>()];

    [Theory]
    [MemberData(nameof(Incidents))]
    public async Task Other_clients_get_their_own_response_in_time_and_write_once(Incident incident)
    {
        var seed = 0;
        foreach (var delay in (double[])[0.001, 0.05])
        {
            for (var position = 0; position < ReadCount; position++)
            {
                // Only these incidents concern one client.
                var isAimed = incident is Incident.Canceled or Incident.Disconnected or Incident.SecondRequest;
                for (var target = 0; target < (isAimed ? ReadCount : 2); target++)
                {
                    Case one = new(incident, position, target, delay, ++seed);
                    var failure = await Record.ExceptionAsync(one.RunAsync);
                    Assert.True(failure is null, $"{one}: {failure}");
                }
            }
        }
    }

    [Fact]
    public async Task A_cancel_request_that_arrives_after_its_read_hits_no_follower()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.CancelDelay = TimeSpan.FromMilliseconds(2);
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, "select sleep 1", "select sleep 2").ReleaseAll();
        world.Cancel(pool.Readers[0].Client);
        world.AdvanceSeconds(0.1);

        Assert.Equal(["slept", "slept"], pool.TakeOutcomes());
        Assert.Equal((0, 1), FullPool.CountFollowers(world));
        world.AssertClean();
    }

    [Fact]
    public async Task A_leader_that_leaves_in_the_middle_of_a_row_has_its_read_canceled()
    {
        await using var world = World.Start("default_pool_size = 1");
        world.Database.IgnoresDisconnects = true;
        var pool = new FullPool(world, 1).LineUp(Protocol.Simple, "select sleep 5000", "select echo b").ReleaseAll();
        world.Database.Backends[0].SendUnsolicited(output => output.Write([(byte)'D', 0, 0, 1, 0, 0, 1]));
        world.Run();
        pool.Readers[0].Client.Abort();
        world.AdvanceSeconds(0.5);

        Assert.Equal(["closed ", "b"], pool.TakeOutcomes());
        Assert.Equal((1, 1), (world.Database.CancelCount, world.Database.Backends.Count));
        world.AssertClean();
    }

    [Fact]
    public async Task A_dropped_read_that_stalls_is_canceled()
    {
        await using var world = World.Start("default_pool_size = 2");
        var pool = new FullPool(world, 2).LineUp(Protocol.Simple, "select sleep 10", "select sleep 5000").ReleaseAll();
        world.AdvanceSeconds(0.2);

        Assert.Equal((1, 1), (world.Database.CancelCount, world.PoolStats().IdleCount));
        world.AdvanceSeconds(5);
        Assert.Equal(["slept", "slept"], pool.TakeOutcomes());
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Fact]
    public async Task A_dropped_read_that_ignores_its_cancel_requests_costs_its_server()
    {
        await using var world = World.Start("default_pool_size = 1");
        var pool = new FullPool(world, 1).LineUp(
            Protocol.Simple,
            "select sleep 1",
            "select echo hang",
            "select echo c"
        );
        world.Database.HangOnText = "hang";
        pool.ReleaseAll().Readers[1].Client.Abort();
        world.AdvanceSeconds(2.5);

        Assert.Equal(["slept", "closed ", "c"], pool.TakeOutcomes());
        Assert.Equal(2, world.Database.LoginCount);
        world.AssertClean();
    }

    [Theory]
    [InlineData(Protocol.Simple, false)]
    [InlineData(Protocol.Simple, true)]
    [InlineData(Protocol.Unnamed, false)]
    [InlineData(Protocol.Unnamed, true)]
    [WholeRequests("A client that waits for the rest of its request is not in the queue yet")]
    public async Task A_leader_that_leaves_before_its_settings_are_confirmed_costs_its_server_only_if_they_fail(
        Protocol protocol,
        bool restoreFails
    )
    {
        await using var world = World.Start("default_pool_size = 1");
        string[] texts = ["select sleep 5000", "select settings", "select settings"];
        var readers = Array.ConvertAll(texts, _ => new Reader(world.Login(), protocol));
        Array.ForEach(readers, reader => reader.Client.Execute("set statement_timeout = 7"));
        var pool = new FullPool(world, 1).LineUp(readers, texts);
        var failureCount = restoreFails ? 1 : 0;
        world.Database.GetError = sql =>
            sql.Contains("'7'", StringComparison.Ordinal) && failureCount-- > 0 ? "57014" : null;
        world.Database.HangOnText = "'7'";
        pool.ReleaseAll().Readers[0].Client.Abort();
        world.Run();

        world.Database.HangOnText = null;
        world.Database.Backends[0].Wake();
        world.AdvanceSeconds(0.5);

        Assert.Equal(["closed ", "statement_timeout=7", "statement_timeout=7"], pool.TakeOutcomes());
        Assert.Equal(restoreFails ? (2, 0) : (1, 1), (world.Database.LoginCount, world.Database.CancelCount));
        world.AssertClean();
    }

    [Theory]
    [InlineData(0)]
    [InlineData(1)]
    public async Task An_unread_result_holds_no_other_client(int position)
    {
        await using var world = World.Start("default_pool_size = 2");
        string[] texts = ["select echo a", "select echo b", "select echo c"];
        texts[position] = "select rows 100 10000";
        var pool = new FullPool(world, 2).LineUp(Protocol.Simple, texts);
        pool.Readers[position].Client.PauseReading();
        pool.ReleaseAll();
        world.AdvanceSeconds(0.01);

        Assert.Equal(position == 0 ? ["-", "b", "c"] : ["a", "-", "c"], pool.TakeOutcomes());
        pool.Readers[position].Client.ResumeReading();
        world.Run();
        Assert.Equal(100, pool.Readers[position].Client.ReadResponse().Rows.Count);
        world.AssertClean();
    }

    /// <param name="Position">That of the read that stalls.</param>
    /// <param name="Target">The client that cancels, disconnects or sends more.</param>
    private sealed record Case(Incident Incident, int Position, int Target, double Delay, int Seed)
    {
        private static readonly ProcessSettings s_settings = new(
            "host=10.0.0.1",
            "pool_mode = transaction\ndefault_pool_size = 2\nauth_type = trust"
        );

        internal async Task RunAsync()
        {
            await using var world = World.Start(new WorldOptions { Seed = Seed });
            using TempFolder folder = new();
            var process = Incident == Incident.TakenOver ? SimProcess.Start(world, folder, s_settings) : null;
            world.Database.CancelDelay = TimeSpan.FromMilliseconds(Seed % 2 * 20);
            System.Random random = new(Seed);
            string[] texts =
            [
                .. Enumerable
                    .Range(0, ReadCount)
                    .Select(i => i == Position ? StallSql : $"select {(random.Next(4) == 0 ? "write" : "echo")} {i}"),
            ];
            var readers = Array.ConvertAll(texts, _ => new Reader(world.Login(), (Protocol)random.Next(3)));
            var pool = new FullPool(world, 2).LineUp(readers, texts).ReleaseOne();
            var backend = world.Database.Backends[^1];
            Assert.Equal(ReadCount - 1, CountSent(process?.Pooler.Host.Pools ?? world.Pools));
            pool.ReleaseAll();
            world.AdvanceSeconds(Delay);

            Interrupt(world, backend.Kill, readers[Target].Client, process);
            world.AdvanceSeconds(0.3);
            var early = pool.TakeOutcomes();
            if (Incident == Incident.Paused)
                PoolSet.Resume(world.Pooler.Host.Registry.Databases);
            world.AdvanceSeconds(3);

            AssertOutcomes(early, pool.TakeOutcomes());
            Assert.Equal(world.Database.Writes.Distinct(), world.Database.Writes);
            if (process is null)
                world.AssertClean();
        }

        private static long CountSent(PoolSet pools) =>
            pools
                .All.SelectMany(pool => pool.CountersByReactor)
                .Sum(counters => counters.Followers + counters.FollowersServed + counters.FollowersWasted);

        private void Interrupt(World world, Action<ErrorFields?> kill, SimClient target, SimProcess? process)
        {
            switch (Incident)
            {
                case Incident.Terminated or Incident.Reset:
                    kill(Incident == Incident.Reset ? null : ErrorFields.Fatal(SqlState.AdminShutdown, "terminated"));
                    break;
                case Incident.Canceled:
                    world.Cancel(target);
                    break;
                case Incident.Disconnected:
                    target.Abort();
                    break;
                case Incident.SecondRequest:
                    target.SendQuery("select echo second");
                    break;
                case Incident.Paused:
                    PoolSet.Pause(world.Pooler.Host.Registry.Databases);
                    break;
                case Incident.Reconnected:
                    world.Pools.All.Single().CloseAll("by the test");
                    break;
                case Incident.TakenOver:
                    process!.Restart(s_settings);
                    break;
            }
        }

        /// <param name="early">The outcomes while the stall would still last.</param>
        private void AssertOutcomes(string[] early, string[] late)
        {
            for (var i = 0; i < ReadCount; i++)
            {
                var own = i == Position ? "slept" : $"{i}";
                string[] allowed = (Incident, i == Position, i == Target) switch
                {
                    (Incident.Terminated, true, _) => ["closed 57P01"],

                    // A read runs again only if its client has got nothing of the response.
                    (Incident.Reset, true, _) => ["closed 08006", own],
                    (Incident.Canceled, true, true) => ["57014"],
                    (Incident.Canceled, false, true) => ["57014", own],
                    (Incident.Disconnected, _, true) => ["closed ", own],
                    _ => [own],
                };
                Assert.Contains(early[i] == "-" ? late[i] : early[i], allowed);
                if (i != Position && Incident != Incident.Paused)
                    Assert.NotEqual("-", early[i]);
            }

            if (Incident == Incident.SecondRequest && Target != Position)
                Assert.Equal("second", late[Target]);
        }
    }
}
