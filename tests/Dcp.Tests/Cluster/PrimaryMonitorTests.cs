using System.Net;
using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;
using Dcp.Tests.Simulation;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Cluster;

/// <summary>Two nodes, each in a world with its own view of a primary and a standby.</summary>
public sealed class PrimaryMonitorTests
{
    private const string Hosts = "host=10.0.0.1,10.0.0.2 target_session_attrs=read-write";
    private const string Check = "check=query check_user=alice";

    [Theory]
    [InlineData(null, true)]
    [InlineData("28000", true)]
    [InlineData("53300", false)]
    [InlineData("57P03", false)]
    [InlineData("28P01", false)]
    public async Task A_node_that_alone_is_rejected_or_cut_off_is_at_fault(string? sqlState, bool isAtFault)
    {
        await using Nodes nodes = new(
            $"app = {Hosts} {Check}\ndead = host=10.0.0.9 {Check} target_session_attrs=primary"
        );
        var primary = nodes.Worlds[0].Database;
        if (sqlState is null)
            primary.Stop();
        else
            primary.LoginError = ErrorFields.Fatal(sqlState, "no");
        nodes.Run(seconds: 15);

        Assert.Equal([isAtFault, false], nodes.WereBlamed);
        if (!isAtFault)
            return;
        Assert.StartsWith("app at 10.0.0.1:5432 works from 1", nodes.Monitors[0].Loss, StringComparison.Ordinal);

        primary.LoginError = null;
        if (sqlState is null)
            primary.Start();
        nodes.Run(seconds: 4);
        Assert.Null(nodes.Monitors[0].Loss);
    }

    [Theory]
    [InlineData("")]
    [InlineData("inter=1s fall=1 rise=1")]
    [InlineData("inter=4500ms fall=1 rise=1")]
    [InlineData("inter=15s fall=1")]
    public async Task No_restart_of_the_primary_blames_a_node(string timing)
    {
        await using Nodes nodes = new($"app = {Hosts} {Check} {timing}");
        for (var downtime = 0.5; downtime < 25; downtime += 0.7)
        {
            Array.ForEach(nodes.Worlds, world => world.Database.Stop());
            nodes.Run(downtime);
            Array.ForEach(nodes.Worlds, world => world.Database.Start());
            nodes.Run(seconds: 31.3);
        }

        Assert.Equal([false, false], nodes.WereBlamed);
    }

    [Fact]
    public async Task A_host_that_serves_another_entry_is_no_witness()
    {
        await using Nodes nodes = new($"app = {Hosts} {Check}\nother = {Hosts} {Check} check_expect=never");
        nodes.Run(seconds: 30);

        Assert.Equal([false, false], nodes.WereBlamed);
    }

    [Fact]
    public async Task The_fault_ends_when_the_witness_falls_silent()
    {
        await using Nodes nodes = new($"app = {Hosts} {Check}");
        nodes.Worlds[0].Database.Stop();
        nodes.Run(seconds: 15);
        Assert.NotNull(nodes.Monitors[0].Loss);

        nodes.IsConnected = false;
        nodes.Run(seconds: 8);
        Assert.Null(nodes.Monitors[0].Loss);
    }

    private sealed class Nodes : IAsyncDisposable
    {
        internal Nodes(string databases)
        {
            Worlds = [Start(), Start()];
            Monitors = [.. Worlds.Select(CreateMonitor)];

            // The nodes' checks are not in step.
            Worlds[1].AdvanceSeconds(1.3);
            Run(seconds: 20);

            World Start()
            {
                var world = World.Start(new WorldOptions { Databases = databases });
                ScriptedDatabase standby = new(world.Network, IPEndPoint.Parse("10.0.0.2:5432"));
                standby.ExtraParameters.AddRange([("in_hot_standby", "on"), ("default_transaction_read_only", "off")]);
                return world;
            }
        }

        internal World[] Worlds { get; }

        internal PrimaryMonitor[] Monitors { get; }

        internal bool[] WereBlamed { get; } = new bool[2];

        internal bool IsConnected { get; set; } = true;

        internal void Run(double seconds)
        {
            for (var tick = 0; tick < seconds * 10; tick++)
            {
                for (var i = 0; i < Worlds.Length; i++)
                {
                    Worlds[i].AdvanceSeconds(0.1);
                    Monitors[i].OnTick();
                    WereBlamed[i] |= Monitors[i].Loss is not null;
                }
            }
        }

        public async ValueTask DisposeAsync()
        {
            foreach (var world in Worlds)
                await world.DisposeAsync();
        }

        private PrimaryMonitor CreateMonitor(World world, int index)
        {
            return new(world.Pools.Registry, Send, world.Network.Reactors[0].Clock, world.Pools.Log);

            void Send(GroupMessage message)
            {
                if (IsConnected)
                    Monitors[1 - index].Receive($"{index}", (UsablePrimaries)message);
            }
        }
    }
}
