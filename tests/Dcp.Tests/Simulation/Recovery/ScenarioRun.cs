using System.Net;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>Plays a scenario with a fault, and then watches its clients for two minutes.</summary>
internal sealed class ScenarioRun : IAsyncDisposable
{
    /// <summary>Above server_connect_timeout and the limits of health checks.</summary>
    internal static readonly TimeSpan HangTime = TimeSpan.FromSeconds(20);

    private static readonly TimeSpan s_maxWait = TimeSpan.FromSeconds(70);

    private readonly Scenario _scenario;
    private readonly FaultPlan _plan;
    private readonly ScenarioClient[] _clients;
    private readonly List<string> _answers = [];
    private readonly List<string> _errors = [];
    private readonly List<string> _wrongResults = [];
    private readonly List<InjectedFault> _faults = [];
    private readonly List<string> _ownStatements = [];
    private bool _isArmed = true;
    private bool _hasHadEvent;
    private string? _textToInterrupt;
    private int _lastNumber;
    private int _fallbackCount;

    private ScenarioRun(Scenario scenario, FaultPlan plan)
    {
        (_scenario, _plan) = (scenario, plan);
        var addresses = Enumerable.Range(1, scenario.Hosts.Length).Select(i => $"10.0.0.{i}").ToArray();
        var keys = $"host={string.Join(',', addresses)}";
        if (scenario.IsCockroach)
            keys += $" flavor=cockroachdb check={(addresses.Length > 1 ? "tcp" : "off")}";
        World = World.Start(
            new WorldOptions
            {
                Databases = $"app = {keys} {scenario.Keys}\nother = host=10.0.0.1",
                Settings =
                    "admin_users = dave\ndefault_pool_size = 3\nserver_check_delay = 2\nserver_audit_delay = 3\n"
                    + scenario.Settings,
                BeforeStart = world => PrepareHosts(world, addresses),
            }
        );
        _clients = [.. scenario.Roles.Select(role => new ScenarioClient(this, role))];
    }

    internal World World { get; }

    internal static async Task<RunReport> PlayAsync(Scenario scenario, FaultPlan plan)
    {
        await using ScenarioRun run = new(scenario, plan);
        return run.Play();
    }

    public ValueTask DisposeAsync() => World.DisposeAsync();

    internal void Administer(string command)
    {
        var admin = World.Login("dave", "pgbouncer");
        Assert.Null(admin.Execute(command).Error);
        admin.Terminate();
    }

    /// <summary>Takes its server from the next client that runs this text, also in the run without a fault.</summary>
    internal void InterruptAt(string text) => _textToInterrupt = text;

    internal void OnAnswer(string text) => _answers.Add(text);

    /// <summary>Records something that a client has noticed.</summary>
    internal void OnError(string text) => _errors.Add(text);

    internal void OnFallback() => _fallbackCount++;

    internal void OnWrongResult(string text) => _wrongResults.Add(text);

    internal void WaitUntil(Func<bool> condition)
    {
        World.Run();
        var (waited, pause) = (TimeSpan.Zero, TimeSpan.FromMilliseconds(25));
        for (; !condition() && waited < s_maxWait; waited += pause)
            World.Advance(pause = waited > TimeSpan.FromSeconds(1) ? TimeSpan.FromSeconds(1) : pause * 2);
        if (!condition())
            OnWrongResult($"a client has waited for {s_maxWait.TotalSeconds} s");
    }

    private void PrepareHosts(World world, string[] addresses)
    {
        foreach (var (i, address) in addresses.Index())
        {
            var host = i == 0 ? world.Database : new(world.Network, new IPEndPoint(IPAddress.Parse(address), 5432));
            host.ChecksTransactionOwners = false;
            if (_scenario.IsCockroach)
                host.BecomeCockroach();
            _scenario.Hosts[i](host);
            host.GetFault = sql => GetFault(i, sql);
        }
    }

    private ScriptedFault? GetFault(int host, string sql)
    {
        if (_textToInterrupt is not null && sql.StartsWith(_textToInterrupt, StringComparison.Ordinal))
        {
            _textToInterrupt = null;
            if (!_scenario.IsCockroach)
                return new ScriptedFault.Cut();

            // Without an error, CockroachDB's connection may have been ended by an operator.
            World.Database.Stop(ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection"));
            World.Network.TestReactor.Schedule(TimeSpan.FromMilliseconds(100), World.Database.Start);
        }

        if (sql.Contains(ScenarioClient.Mark, StringComparison.Ordinal))
            return null;

        _ownStatements.Add(sql);
        if (!_isArmed || !_plan.Includes(_ownStatements.Count - 1))
            return null;

        _faults.Add(new(_plan.Fault, host, sql));
        return _plan.Fault;
    }

    private RunReport Play()
    {
        // The rounds last longer than the interval of the catalog's refresh.
        for (var round = 0; round < 4; round++)
        {
            if (round == 2)
                _scenario.Event(this);
            _hasHadEvent = round >= 2;
            RunRound(_clients, movesClients: round % 2 == 1);
            World.AdvanceSeconds(3.1);
        }

        _isArmed = false;
        string[] ownStatements = [.. _ownStatements];
        KeepWorking(TimeSpan.FromSeconds(30), rounds: 3);
        _errors.Clear();
        _fallbackCount = 0;
        KeepWorking(TimeSpan.FromSeconds(90), rounds: 3);
        var service = Measure();
        Assert.DoesNotContain(World.Log.Lines, line => line.Contains("internal error", StringComparison.Ordinal));
        return new(_faults, ownStatements, [.. _wrongResults, .. _errors], service with { Fallbacks = _fallbackCount });
    }

    private void KeepWorking(TimeSpan time, int rounds)
    {
        for (var i = 0; i < rounds; i++)
        {
            RunRound(_clients, movesClients: i == 1);
            World.Advance(time / rounds);
        }
    }

    /// <summary>The clients take turns, so that they share servers between their steps.</summary>
    /// <param name="movesClients">A transaction holds the server that they have used last.</param>
    private void RunRound(ScenarioClient[] clients, bool movesClients)
    {
        ScenarioClient holder = new(this, clients[0].Role with { SetUp = ["begin"], Steps = ["commit"] });
        if (movesClients)
            holder.BeginRound(0);

        clients = [.. clients.Where(client => _hasHadEvent || !client.Role.StartsLate)];
        foreach (var client in clients)
            client.BeginRound(++_lastNumber);
        for (var step = 0; step < clients.Max(client => client.Role.Steps.Length); step++)
        {
            foreach (var client in clients)
                client.RunStep(step);
        }

        holder.RunStep(0);
        foreach (var client in clients.Where(client => client.Role.IsBrief).Append(holder))
            client.Disconnect();
    }

    private Service Measure()
    {
        // The first round runs all periodic work that is due, and the second one warms the caches.
        var firstStatement = _ownStatements.Count;
        RunRound(_clients, movesClients: false);
        var audits = _ownStatements.Skip(firstStatement).Any(OwnStatementKinds.IsAudit);
        RunRound(_clients, movesClients: false);
        var countsBefore = CountQueries();
        _answers.Clear();
        RunRound(_clients, movesClients: false);
        var counts = CountQueries().Zip(countsBefore, (after, before) => after - before);
        var pinnedCount = World.Pools.All.Sum(pool => pool.Snapshot().ActiveCount);
        var problems = World.Pools.Log.Problems.Current.Select(problem => $"{problem.Kind} of {problem.Subject}");
        Service service = new(
            string.Join('|', _answers),
            pinnedCount,
            string.Join(", ", problems.Order()),
            string.Join('/', counts),
            audits
        );

        foreach (var client in _clients)
            client.Disconnect();
        RunRound(_clients, movesClients: true);
        return service;
    }

    private long[] CountQueries()
    {
        var counters = World.Pools.All.SelectMany(pool => pool.CountersByReactor).ToArray();
        return [counters.Sum(one => one.StateProbes), counters.Sum(one => one.ServerResets), _ownStatements.Count];
    }
}

/// <param name="OwnStatements">The statements that could have met the fault.</param>
/// <param name="Violations">The wrong results, and the errors later than 30 seconds after the fault.</param>
internal sealed record RunReport(
    IReadOnlyList<InjectedFault> Faults,
    string[] OwnStatements,
    string[] Violations,
    Service Service
);

/// <summary>The way in which dcp serves the clients at the end of a run.</summary>
/// <param name="QueryCounts">The state queries, resets and own statements of one round.</param>
internal sealed record Service(string Answers, int PinnedCount, string Problems, string QueryCounts, bool Audits)
{
    /// <summary>The number of <see cref="Step.Fallback"/> results, later than 30 seconds after the fault.</summary>
    internal int Fallbacks { get; init; }
}
