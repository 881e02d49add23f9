using Dcp.Simulation;
using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Runs the histories of one seed. They share a <see cref="World"/>, which is slow to start.</summary>
internal sealed class CommitWorld : IAsyncDisposable
{
    internal const int HistoryCount = 50;

    private readonly int _seed;
    private readonly Tally _tally;
    private readonly Setup _setup;
    private readonly World _world;
    private readonly FaultInjector _faults;
    private readonly HistoryGenerator _generator;
    private readonly List<Task> _tasks = [];

    internal CommitWorld(int seed, Retries retries, Tally tally)
    {
        // Each configuration gets programs of its own.
        System.Random random = new((seed * Enum.GetValues<Retries>().Length) + (int)retries);
        (_seed, _tally, _setup) = (seed, tally, Setup.Choose(retries, random));
        _world = World.Start(_setup.Options);
        Timeline = new(_world.Network.Clock);
        _generator = new(random, Ledger, _setup);
        _faults = new(_world.Network.TestReactor, _world.Pooler.Host, Timeline, tally, new(random.Next()));
        _faults.Hosts.Add(new(_world.Network, Setup.PrimaryAddress, Ledger, _faults, isStandby: false));
        if (_setup.Topology == Topology.PrimaryAndStandby)
            _faults.Hosts.Add(new(_world.Network, Setup.StandbyAddress, Ledger, _faults, isStandby: true));
        foreach (var (name, value) in _setup.Topology == Topology.Cockroach ? ScriptedParameters.CockroachDefaults : [])
            _faults.Hosts[0].Defaults[name] = value;
    }

    internal Ledger Ledger { get; } = new();

    internal Timeline Timeline { get; }

    internal void Run()
    {
        List<(ClientView[] Clients, List<string> Lines)> histories = [];
        List<string> lines = [];
        var failure = Record.Exception(() =>
        {
            while (histories.Count < HistoryCount)
                histories.Add((RunHistory(out lines), lines));
            _world.AssertClean();
        });
        if (failure is not null)
            _tally.Add([new(ViolationKind.InternalError, $"{failure}")], GetTitle(histories.Count), lines);

        // A lost backend may commit long after its client has gone, so the ledger is final only now.
        foreach (var (index, history) in histories.Index())
        {
            _tally.Add(history.Clients.SelectMany(Check), GetTitle(index), history.Lines);
            foreach (var situation in history.Clients.SelectMany(client => Coverage.Find(client, Ledger)))
                _tally.Count(situation);
        }
    }

    /// <summary>Sends a cancel request for the client. Call it on the test reactor.</summary>
    internal void Cancel(SimClient client) => _tasks.Add(CancelAsync(client));

    public ValueTask DisposeAsync() => _world.DisposeAsync();

    private ClientView[] RunHistory(out List<string> lines)
    {
        lines = Timeline.Begin();
        Application[] clients =
        [
            .. _generator
                .CreatePrograms()
                .Select((program, index) => new Application(this, LogIn(), $"client {index + 1}", program)),
        ];
        lines = Timeline.Begin();
        RunOnTestReactor(() =>
        {
            Array.ForEach(_generator.CreateFaults(), _faults.Schedule);
            _tasks.AddRange(clients.Select(client => client.RunAsync()));
        });
        AdvanceUntil(() => _tasks.TrueForAll(task => task.IsCompleted));
        RunOnTestReactor(_faults.Disarm);
        AdvanceUntil(() => !_faults.IsBusy);

        Assert.All(_tasks, task => Assert.Null(task.Exception));
        _tasks.Clear();
        _faults.Hosts.ForEach(host => host.ThrowIfFaulted());
        return [.. clients.Select(client => client.View)];
    }

    /// <summary>
    /// After KILL, a login needs a server, and the wait after a failed connection can outlast query_timeout.
    /// </summary>
    private SimClient LogIn(int attemptCount = 20)
    {
        var client = _world.BeginLogin();
        AdvanceUntil(() => client.IsLoggedIn || client.IsClosed);
        if (client.FatalError?.SqlState == SqlState.QueryCanceled && attemptCount > 1)
            return LogIn(attemptCount - 1);
        Assert.True(client.IsLoggedIn, $"not logged in: {client.FatalError}");
        return client;
    }

    private async Task CancelAsync(SimClient client)
    {
        var canceller = await _world.ConnectAsync();
        canceller!.Send(output => FrontendMessages.WriteCancelRequest(output, client.ProcessId, client.CancelKey.Span));
    }

    private void AdvanceUntil(Func<bool> condition)
    {
        for (var step = 0; !condition(); step++)
        {
            Assert.True(step < 10_000, "The history does not end.");
            _world.AdvanceSeconds(0.05);
        }
    }

    private void RunOnTestReactor(Action action) => MemoryTransport.RunInContext(_world.Network.TestReactor, action);

    private List<Violation> Check(ClientView client) =>
        new ResponseChecker(client, Ledger, replaysTransactions: _setup.Retries == Retries.Transactions).Check();

    private string GetTitle(int index) => $"seed {_seed}, history {index + 1}: {_setup}";
}
