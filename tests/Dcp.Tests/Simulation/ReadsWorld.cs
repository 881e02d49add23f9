using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>A world with a primary and a standby behind one entry with reads.</summary>
internal static class ReadsWorld
{
    internal const string Hosts = "host=10.0.0.1,10.0.0.2 check_user=alice";

    /// <summary>A read of the scripted database: it always succeeds, and returns one row.</summary>
    internal const string Read = "values a 0 1 3";

    /// <summary>Asks, and lets the time pass for which a read waits for a standby.</summary>
    internal static Answer Wait(World world, SimClient client, string sql)
    {
        client.Query(sql);
        world.AdvanceSeconds(0.021);
        return client.Take();
    }

    /// <summary>Lets a host commit or replay up to this position.</summary>
    internal static void Reach(ScriptedDatabase host, ulong position) =>
        host.Schema.Log = host.Schema.Log!.Value with { Position = position, Flushed = position };

    /// <summary>Logs in, and waits for a while: a new client may have written on another connection.</summary>
    internal static SimClient Login(World world)
    {
        var client = world.Login();
        world.AdvanceSeconds(0.5);
        client.Ask("echo ready");
        world.AdvanceSeconds(0.5);
        world.Database.Executed.Clear();
        return client;
    }

    internal static (int Primary, int Standby) Count(World world, ScriptedDatabase standby, string verb) =>
        (world.Database.ExecutedOf(verb).Count(), standby.ExecutedOf(verb).Count());

    internal static long Places(World world, ReadPlace place)
    {
        var app = world.Pooler.Host.Catalog.Databases.Single(database => database.Name == "app");
        return app.Reads!.Pools.Single().CountOf(place);
    }

    internal static WorldOptions Options(string reads) =>
        new() { Databases = $"app = {Hosts} reads={reads}", Settings = "default_pool_size = 4" };

    internal static World Start(string reads, out ScriptedDatabase standby)
    {
        var world = World.Start(Options(reads));
        standby = new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        standby.ChecksOwners = world.Database.ChecksOwners = false;
        SetRole(world.Database, isStandby: false, timeline: 1);
        SetRole(standby, isStandby: true, timeline: 1);
        world.Run();
        return world;
    }

    internal static void SetRole(ScriptedDatabase database, bool isStandby, uint timeline, ulong position = 100)
    {
        database.Defaults[TargetRole.Recovery] = isStandby ? "on" : "off";
        database.Defaults[TargetRole.ReadOnlyDefault] = "off";
        database.Schema.Log = new LogPosition(isStandby, position, timeline);
    }
}
