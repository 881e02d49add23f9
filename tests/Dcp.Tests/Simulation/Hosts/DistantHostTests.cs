using System.Net;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire.Authentication;

namespace Dcp.Tests.Simulation;

/// <summary>Health checks and the choice of the primary, with a near primary and a standby in another region.</summary>
public sealed class DistantHostTests
{
    private const string Check = "check=query check_user=alice check_query='echo 1' inter=1s fall=2 rise=1";
    private const string Ping = "check=pgsql check_user=alice inter=1s fall=2 rise=1";

    [Theory]
    [InlineData(2, false)]
    [InlineData(80, false)]
    [InlineData(300, false)]
    [InlineData(300, true)]
    public async Task A_far_standby_passes_every_check_and_gets_the_writes_after_its_promotion(
        int distance,
        bool stopsPrimary
    )
    {
        await using Regions regions = new(Check, distance);
        Assert.Equal((1, 0), regions.Write(seconds: 10));
        Assert.Equal([$"{distance}"], regions.World.Administer("SHOW TARGETS").Rows.TakeLast(2).Take(1));

        if (stopsPrimary)
            regions.World.Database.Stop();
        regions.Promote();
        regions.World.AdvanceSeconds(6);
        Assert.Equal((1, 1), regions.Write(seconds: 10));
        Assert.Equal(0, regions.FarHost.Health!.Report.FailureCount);
    }

    [Theory]
    [InlineData(0, 1000)]
    [InlineData(60, 1120)]
    public async Task A_silent_host_gets_only_the_round_trips_that_were_begun(int distance, int duration)
    {
        await using Regions regions = new(Check, distance);
        regions.World.AdvanceSeconds(5);
        regions.Far.IgnoresNewConnections = true;
        regions.World.AdvanceSeconds(5);
        Assert.False(regions.FarHost.IsUp);
        Assert.Equal(duration, regions.FarHost.Health!.Report.LastResult!.Duration.TotalMilliseconds);
    }

    [Theory]
    [InlineData(Check, 0)]
    [InlineData(Ping, 0)]
    [InlineData($"{Check} check_timeout=1s", 400)]
    public async Task A_host_that_turns_slow_or_exceeds_an_explicit_timeout_stays_down(string check, int distance)
    {
        await using Regions regions = new(check, distance);
        regions.World.AdvanceSeconds(5);
        regions.Link.Milliseconds = 400;
        regions.World.AdvanceSeconds(600);
        Assert.Contains(
            "raise check_timeout",
            regions.World.AssertProblems("warning target 10.0.1.2:5432").Remedy,
            StringComparison.Ordinal
        );
        Assert.Equal(1, regions.World.Log.Count("raise check_timeout"));
    }

    [Theory]
    [InlineData("", 300, 0)]
    [InlineData("", 0, 5)]
    [InlineData(Check, 300, 0)]
    public async Task A_cold_start_waits_for_the_timeline_of_a_far_or_slow_primary(
        string check,
        int distance,
        int loginSeconds
    )
    {
        await using Regions regions = new(check, distance);
        regions.Promote();
        regions.Far.LoginDelay = TimeSpan.FromSeconds(loginSeconds);
        Assert.Equal((0, 1), regions.Write(seconds: 30));
    }

    [Theory]
    [InlineData(Check, 0)]
    [InlineData(Check, 10)]
    [InlineData(Ping, 10)]
    [InlineData($"{Check} check_timeout=1s", 10)]
    public async Task Checks_that_time_out_do_not_choose_the_replaced_primary(string check, int secondsBeforeClient)
    {
        await using Regions regions = new(check, distance: 0);
        regions.Promote();
        regions.Far.LoginDelay = TimeSpan.FromSeconds(4);
        regions.World.AdvanceSeconds(secondsBeforeClient);
        Assert.Equal((0, 0), regions.Write(seconds: 20));

        regions.Far.LoginDelay = TimeSpan.Zero;
        Assert.Equal((0, 2), regions.Write(seconds: 10));
    }

    [Fact]
    public async Task A_login_that_times_out_does_not_choose_the_replaced_primary()
    {
        await using Regions regions = new("", distance: 0, hosts: "10.0.1.2,10.0.0.1");
        regions.Promote();
        regions.Far.LoginDelay = TimeSpan.FromSeconds(9);
        Assert.Equal((0, 0), regions.Write(seconds: 30));

        regions.Far.LoginDelay = TimeSpan.Zero;
        Assert.Equal((0, 2), regions.Write(seconds: 20));
    }

    [Theory]
    [InlineData(false, 0, 1)]
    [InlineData(false, 10, 0)]
    [InlineData(true, 0, 15)]
    [InlineData(true, 10, 15)]
    public async Task A_host_that_hangs_delays_only_the_first_login(bool answers, int secondsBeforeClient, int delay)
    {
        await using Regions regions = new(Check, distance: 0);
        (regions.Far.IgnoresNewConnections, regions.Far.LoginBehaviour) = (!answers, LoginBehaviour.Silent);
        var world = regions.World;
        world.AdvanceSeconds(secondsBeforeClient);
        var client = world.BeginLogin();
        for (var i = 0; i < delay; i++)
        {
            Assert.False(client.IsLoggedIn);
            world.AdvanceSeconds(1);
        }

        Assert.True(client.IsLoggedIn);
        client.Execute("begin");
        Assert.Equal("second", world.Login().Execute("echo second").Row);
    }

    [Fact]
    public async Task A_far_host_among_many_gets_more_than_its_share_of_the_connect_timeout()
    {
        var others = Enumerable.Range(1, 14).Select(number => $"10.0.2.{number}");
        await using Regions regions = new("", distance: 300, hosts: $"10.0.1.2,{string.Join(',', others)}");
        regions.Promote();
        Assert.Equal((0, 1), regions.Write(seconds: 10));
        Assert.Equal(0, regions.FarHost.ConnectErrors);
    }

    private sealed class Regions : IAsyncDisposable
    {
        internal Regions(string check, int distance, string hosts = "10.0.0.1,10.0.1.2")
        {
            World = World.Start(
                new WorldOptions
                {
                    Databases = $"app = host={hosts} target_session_attrs=read-write load_balance_hosts=first {check}",
                    Settings = "admin_users = alice",
                }
            );
            Far = new(World.Network, IPEndPoint.Parse("10.0.0.2:5432")) { AuthMethod = LoginMethod.ScramSha256 };
            Far.Secrets["alice"] = World.Password;
            Link = new(World, "10.0.1.2", "10.0.0.2", distance);
            ReadRoutingWorld.SetRole(World.Database, isStandby: false, timeline: 1);
            ReadRoutingWorld.SetRole(Far, isStandby: true, timeline: 1);
            World.Database.Schema.Timeline = 1;
        }

        internal World World { get; }

        internal ScriptedDatabase Far { get; }

        internal DistantLink Link { get; }

        internal TargetState FarHost =>
            World.Pools.Registry.FindOrCreate("app")!.Targets!.States.Single(host => host.Name == "10.0.1.2");

        internal void Promote()
        {
            ReadRoutingWorld.SetRole(Far, isStandby: false, timeline: 2);
            Far.Schema.Timeline = 2;
        }

        /// <summary>Lets a new client write, and counts all writes on each host after this time.</summary>
        internal (int Near, int Far) Write(int seconds)
        {
            World.BeginLogin().SendQuery("echo write");
            World.AdvanceSeconds(seconds);
            return ReadRoutingWorld.CountExecuted(World, Far, "echo write");
        }

        public ValueTask DisposeAsync() => World.DisposeAsync();
    }
}
