using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation;

/// <summary>A world with a primary and a standby behind one entry with read routing.</summary>
internal static class ReadRoutingWorld
{
    internal const string Hosts = "host=10.0.0.1,10.0.0.2 check_user=alice";

    /// <summary>A read of the scripted database: it always succeeds, and returns one row.</summary>
    internal const string ReadSql = "values a 0 1 3";

    /// <summary>
    /// Sends a query, advances past the time that a read may wait for a standby, and returns the response.
    /// </summary>
    internal static SimResponse ExecuteAndWait(World world, SimClient client, string sql)
    {
        client.SendQuery(sql);
        world.AdvanceSeconds(0.021);
        return client.ReadResponse();
    }

    /// <summary>Lets a host commit or replay up to this position.</summary>
    internal static void AdvanceWal(ScriptedDatabase host, ulong position) =>
        host.Schema.Wal = host.Schema.Wal!.Value with { Lsn = position, FlushedLsn = position };

    /// <summary>Logs in, and waits for a while: a new client may have written on another connection.</summary>
    internal static SimClient Login(World world)
    {
        var client = world.Login();
        world.AdvanceSeconds(0.5);
        client.Execute("echo ready");
        world.AdvanceSeconds(0.5);
        world.Database.ExecutedStatements.Clear();
        return client;
    }

    internal static (int Primary, int Standby) CountExecuted(World world, ScriptedDatabase standby, string verb) =>
        (world.Database.GetExecuted(verb).Count(), standby.GetExecuted(verb).Count());

    internal static long CountRoutes(World world, RouteReason reason)
    {
        var app = world.Pooler.Host.Registry.Databases.Single(database => database.Name == "app");
        return app.ReadStandbys!.PoolRoutings.Single().GetCount(reason);
    }

    internal static WorldOptions CreateOptions(string readsOption) =>
        new() { Databases = $"app = {Hosts} reads={readsOption}", Settings = "default_pool_size = 4" };

    internal static World Start(string readsOption, out ScriptedDatabase standby)
    {
        var world = World.Start(CreateOptions(readsOption));
        standby = new ScriptedDatabase(world.Network, new IPEndPoint(IPAddress.Parse("10.0.0.2"), 5432));
        standby.ChecksTransactionOwners = world.Database.ChecksTransactionOwners = false;
        SetRole(world.Database, isStandby: false, timeline: 1);
        SetRole(standby, isStandby: true, timeline: 1);
        world.Run();
        return world;
    }

    internal static void SetRole(ScriptedDatabase database, bool isStandby, uint timeline, ulong position = 100)
    {
        database.Defaults[TargetRole.HotStandbyParameter] = isStandby ? "on" : "off";
        database.Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
        database.Schema.Wal = new WalPosition(isStandby, position, timeline);
    }
}
