using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Dcp.Net;
using Dcp.Simulation;

namespace Dcp.Tests.Net.Faults;

/// <summary>
/// Adds faults to another transport, with a plan for each accepted or outgoing connection. Owns that transport. On a
/// <see cref="MemoryTransport"/> with a seed, a run with faults can be repeated.
/// </summary>
public sealed class FaultTransport : Transport
{
    private readonly Transport _inner;
    private readonly Func<FaultConnectionInfo, FaultPlan> _choosePlan;
    private readonly ConcurrentQueue<string> _planDescriptions = new();
    private int _lastConnectionNumber = -1;

    /// <param name="choosePlan">Returns the plan for a connection. Called on its reactor.</param>
    public FaultTransport(Transport inner, Func<FaultConnectionInfo, FaultPlan> choosePlan)
    {
        _inner = inner;
        _choosePlan = choosePlan;
        foreach (var reactor in inner.Reactors)
            reactor.Connector = ConnectAsync;
    }

    /// <summary>Uses random plans (<see cref="FaultPlan.Random"/>), all from one seed.</summary>
    public FaultTransport(Transport inner, int seed)
        : this(inner, info => FaultPlan.Random(unchecked((seed * 1_000_003) + info.Number))) { }

    public override string Name => _inner.Name + " with faults";

    public override IReadOnlyList<Reactor> Reactors => _inner.Reactors;

    /// <summary>The plans so far, one per line, for a failing test's message. Thread-safe.</summary>
    public string Describe() => string.Join(Environment.NewLine, _planDescriptions);

    public override Listener Listen(EndPoint endPoint, ListenSettings settings, Action<Connection> onAccepted) =>
        _inner.Listen(endPoint, settings, connection =>
        {
            var plan = ChooseAndRecordPlan(
                new FaultConnectionInfo(
                    Interlocked.Increment(ref _lastConnectionNumber),
                    true,
                    connection.RemoteEndPoint
                )
            );
            var faultyConnection = Decorate(connection, plan);
            onAccepted(faultyConnection);
            faultyConnection.EnsureReceiving();
        });

    public override async ValueTask DisposeAsync()
    {
        foreach (var reactor in _inner.Reactors)
            reactor.Connector = null;
        await _inner.DisposeAsync().ConfigureAwait(false);
    }

    private static Connection Decorate(Connection connection, FaultPlan plan) =>
        plan with { Seed = null } == FaultPlan.None ? connection : new FaultConnection(connection, plan);

    private static Task DelayAsync(Reactor reactor, TimeSpan time)
    {
        TaskCompletionSource elapsed = new();
        reactor.Schedule(time, elapsed.SetResult);
        return elapsed.Task;
    }

    private async ValueTask<ConnectResult> ConnectAsync(
        Reactor reactor,
        EndPoint endPoint,
        SocketSettings settings,
        TimeSpan timeout
    )
    {
        var plan = ChooseAndRecordPlan(
            new FaultConnectionInfo(Interlocked.Increment(ref _lastConnectionNumber), false, endPoint)
        );
        if (plan.ConnectDelay > TimeSpan.Zero)
        {
            var timesOut = timeout > TimeSpan.Zero && plan.ConnectDelay >= timeout;
            await DelayAsync(reactor, timesOut ? timeout : plan.ConnectDelay);
            if (timesOut)
                return ConnectResult.Failed(SocketError.TimedOut);
        }

        if (plan.ConnectError != SocketError.Success)
            return ConnectResult.Failed(plan.ConnectError);
        var result = await reactor.OpenAsync(
            endPoint,
            settings,
            timeout > TimeSpan.Zero ? timeout - plan.ConnectDelay : timeout
        );
        if (result.Connection is not { } connection)
            return result;
        var faultyConnection = Decorate(connection, plan);
        faultyConnection.EnsureReceiving();
        return ConnectResult.Connected(faultyConnection);
    }

    private FaultPlan ChooseAndRecordPlan(FaultConnectionInfo info)
    {
        var plan = _choosePlan(info);
        _planDescriptions.Enqueue($"{info.Number} {(info.IsAccepted ? "from" : "to")} {info.EndPoint}: {plan}");
        return plan;
    }
}
