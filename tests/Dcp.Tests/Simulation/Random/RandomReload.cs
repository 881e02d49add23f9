using System.Net;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Random;

/// <summary>
/// Hosts stop, start and change roles, and each reload changes the databases, limits and read routing. In the end
/// the pooler must behave as if it had started with the last configuration.
/// </summary>
internal sealed class RandomReload(int seed)
{
    private static readonly string[] s_databases = ["app", "other", "third"];
    private static readonly string[] s_users = ["alice", "bob", "carol"];

    private readonly System.Random _random = new(seed);
    private readonly List<SimClient> _clients = [];
    private ScriptedDatabase[] _hosts = [];
    private uint _timeline;

    /// <summary>The log, including every configuration, for a failure's message.</summary>
    internal string Trace { get; private set; } = "";

    internal async Task RunAsync()
    {
        await using var world = World.Start(CreateOptions() with { ReactorCount = _random.Next(1, 3), Seed = seed });
        _hosts = [world.Database, CreateHost(world, "10.0.0.2"), CreateHost(world, "10.0.0.3")];
        world.Database.ChecksTransactionOwners = false;
        Promote(0);
        try
        {
            for (var step = 0; step < 100; step++)
            {
                world.Advance(TimeSpan.FromMilliseconds(_random.Next(1, 1000)));
                RunRandomStep(world);
            }

            StopFaults(world);
            AssertLikeFreshStart(world);
        }
        finally
        {
            Trace = string.Join('\n', world.Log.Lines);
        }
    }

    private void RunRandomStep(World world)
    {
        var host = Pick(_hosts);
        switch (_random.Next(33))
        {
            case < 8 when world.TryConnect() is { } client:
                client.LogIn(Pick(s_users), Pick(s_databases), World.Password);
                _clients.Add(client);
                break;
            case < 20 when _clients.Count > 0:
                if (Pick(_clients) is { IsLoggedIn: true, IsClosed: false } sender)
                    SendRandomQueries(sender);
                break;
            case 20 when _clients.Count > 0:
                Pick(_clients).Terminate();
                break;
            case 21 or 22:
                Reload(world);
                break;
            case 23 when host.IsListening:
                host.Stop();
                break;
            case 23:
                host.Start();
                break;
            case 24:
                Promote(_random.Next(_hosts.Length));
                break;
            case 25:
                PoolSet.Pause(world.Pooler.Host.Registry.Databases);
                break;
            case 26:
                PoolSet.Resume(world.Pooler.Host.Registry.Databases);
                break;
            case 27:
                host.LoginDelay = TimeSpan.FromMilliseconds(_random.Next(4) * 700);
                break;
            case 28 when host.Backends.Count > 0:
                Pick(host.Backends).Kill(null);
                break;
            case > 28:
                InjectHostFault(world, host);
                break;
        }
    }

    private void InjectHostFault(World world, ScriptedDatabase host)
    {
        switch (_random.Next(8))
        {
            case 0:
                host.LoginError = host.LoginError is null
                    ? ErrorFields.Fatal(Pick("57P03", "28000", "3D000", "53300"), "no")
                    : null;
                break;
            case 1:
                host.LoginBehaviour = (LoginBehaviour)_random.Next(7);
                break;
            case 2:
                host.HangOnText = host.HangOnText is null
                    ? Pick("txid_snapshot_xmin", "pg_settings", "echo", "RESET")
                    : null;
                break;
            case 3:
                world.Pools.PauseAll();
                break;
            case 4:
                world.Pools.ResumeAll();
                break;
            case 5:
                foreach (var pool in world.Pools.All)
                    pool.CloseAll("by chance");
                break;
            case 6:
                var database = Pick(world.Pooler.Host.Registry.Databases.ToArray());
                var state = Pick(AdminState.Ready, AdminState.Drain, AdminState.Maint);
                _ = database.Targets?.TrySetStateOrWeight(Pick("10.0.0.1", "10.0.0.2", "10.0.0.3"), state, null);
                break;
            case 7 when _clients.Find(client => client is { IsLoggedIn: true, IsClosed: false }) is { } client:
                if (world.TryConnect() is { } canceller)
                    canceller.Send(output =>
                        FrontendMessages.WriteCancelRequest(output, client.ProcessId, client.CancelKey.Span)
                    );
                break;
        }
    }

    private void SendRandomQueries(SimClient client)
    {
        string[] queries = _random.Next(12) switch
        {
            0 => ["begin read only", "echo in", "commit"],
            1 => ["begin"],
            2 => ["commit"],
            3 => [$"sleep {_random.Next(3000)}"],
            4 => ["set search_path to a", "prepare p as echo 1", "execute p"],
            5 => ["listen a", "notify a, 'x'"],
            6 => [Pick("reset all", "discard all", "unlisten a", "create temp table t", "deallocate all")],
            _ => ["echo out"],
        };
        foreach (var query in queries)
            client.SendQuery(query);
    }

    private void StopFaults(World world)
    {
        foreach (var client in _clients)
            client.Terminate();
        world.Pools.ResumeAll();
        PoolSet.Resume(world.Pooler.Host.Registry.Databases);
        foreach (var targets in world.Pooler.Host.Registry.Databases.Select(database => database.Targets))
        {
            foreach (var target in targets?.States ?? [])
                targets!.TrySetStateOrWeight(target.Name, AdminState.Ready, null);
        }

        Promote(0);
        foreach (var host in _hosts)
        {
            (host.LoginError, host.HangOnText, host.LoginBehaviour) = (null, null, LoginBehaviour.Normal);
            host.LoginDelay = TimeSpan.Zero;
            host.SetStalled(false);
            if (!host.IsListening)
                host.Start();
        }

        world.AdvanceSeconds(30);
        Reload(world);
        world.AdvanceSeconds(10);
    }

    private void AssertLikeFreshStart(World world)
    {
        var registry = world.Pooler.Host.Registry;
        foreach (var database in registry.Databases)
        {
            var client = world.BeginLogin("alice", database.Name);
            world.AdvanceSeconds(5);
            Assert.True(client.IsLoggedIn, $"no login to {database.Name}: {client.FatalError}");
            Assert.Equal("alive", client.Execute("echo alive").Row);
        }

        // Rejected logins are listed as a problem for a minute.
        if (world.Pools.Log.Problems.IsActive(ProblemKind.Login, "clients"))
            world.AdvanceSeconds(62);
        Assert.DoesNotContain(world.Pools.Log.Problems.All, problem => problem.EndedAt is null);
        Assert.All(world.Pools.All, pool =>
            Assert.Equal(registry.GetSettings(pool.Database, pool.User), pool.Settings)
        );
        Assert.Distinct(world.Pools.All.Select(pool => (pool.Database.Name, pool.User.Name)));
        world.AssertClean();
        Assert.All(registry.HostLimits.All, host => Assert.Equal(0, host.TotalLimit.Count));
        Assert.All(world.Pools.All, pool => Assert.Equal(0, pool.Database.HostSlotCount));
        Assert.All(_hosts, host => Assert.Empty(host.Backends));
    }

    private void Reload(World world)
    {
        var options = CreateOptions();
        world.Pools.Log.Note($"next file:\n{options.Databases}\n{options.Settings}");
        Assert.Null(world.Reload(options));
    }

    /// <summary>Makes this host the primary, and the others its standbys.</summary>
    private void Promote(int primaryIndex)
    {
        _timeline++;
        for (var i = 0; i < _hosts.Length; i++)
        {
            _hosts[i].Defaults[TargetRole.HotStandbyParameter] = i == primaryIndex ? "off" : "on";
            _hosts[i].Defaults[TargetRole.DefaultReadOnlyParameter] = "off";
            _hosts[i].Schema.Timeline = i == primaryIndex ? _timeline : 0;
            _hosts[i].Schema.Wal = new WalPosition(i != primaryIndex, 100 * _timeline, _timeline);
        }
    }

    private static ScriptedDatabase CreateHost(World world, string address) =>
        new(world.Network, new IPEndPoint(IPAddress.Parse(address), 5432)) { ChecksTransactionOwners = false };

    private WorldOptions CreateOptions()
    {
        List<string> entries = [];
        foreach (var name in s_databases)
        {
            if (name != "app" && _random.Next(4) == 0)
                continue;
            var hosts = Pick("10.0.0.1,10.0.0.2", "10.0.0.1,10.0.0.2,10.0.0.3", "10.0.0.1,10.0.0.3");
            var routingOption = Pick(
                "target_session_attrs=read-write",
                "target_session_attrs=prefer-standby",
                "reads=declared",
                "reads=statement"
            );
            var entryOptions = Pick("", "pool_size=2", "max_db_connections=3", "min_pool_size=1");
            entries.Add($"{name} = host={hosts} check_user=alice check=pgsql inter=1s {routingOption} {entryOptions}");
        }

        if (_random.Next(3) == 0)
            entries.Add("* = host=10.0.0.1 check_user=alice");
        return new WorldOptions
        {
            Databases = string.Join('\n', entries),
            Settings = $"""
                default_pool_size = {_random.Next(1, 6)}
                max_host_connections = {Pick(0, 0, 6, 12)}
                max_db_connections = {Pick(0, 0, 4)}
                max_user_connections = {Pick(0, 0, 5)}
                server_idle_timeout = {Pick(600, 5)}
                server_lifetime = {Pick(3600, 20)}
                pool_idle_timeout = {Pick(0, 10)}
                query_wait_timeout = 20
                pool_mode = {Pick("transaction", "transaction", "session", "statement")}
                reserve_pool_size = {Pick(0, 0, 2)}
                server_reset_query_always = {Pick(0, 0, 1)}
                server_check_delay = {Pick(30, 0)}
                """,
        };
    }

    private T Pick<T>(params IReadOnlyList<T> values) => values[_random.Next(values.Count)];
}
