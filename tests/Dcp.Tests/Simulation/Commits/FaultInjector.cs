using Dcp.Net;
using Dcp.Server.Admin.Commands;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>Applies the faults of the current history to the server connections. Runs on the test reactor.</summary>
internal sealed class FaultInjector(
    Reactor reactor,
    SessionHost pooler,
    Timeline timeline,
    Tally tally,
    System.Random random
)
{
    private static readonly TimeSpan s_downtime = TimeSpan.FromMilliseconds(100);

    private readonly List<ReactorTimer> _startTimers = [];

    /// <summary>The faults that wait for their byte. The offsets count down.</summary>
    private readonly List<Fault> _armedFaults = [];
    private int _lastProcessId = 1000;
    private int _pendingStepCount;

    internal List<LedgerHost> Hosts { get; } = [];

    /// <summary>A connection is broken but has not ended yet, or a host is down.</summary>
    internal bool IsBusy => _pendingStepCount > 0;

    internal ServerLink CreateLink(Connection connection, Signal signal) =>
        new(connection, signal, ++_lastProcessId, this, timeline);

    internal void Schedule(Fault fault) => _startTimers.Add(reactor.Schedule(fault.Start, () => Start(fault)));

    /// <summary>Drops the faults that have not hit anything.</summary>
    internal void Disarm()
    {
        _startTimers.ForEach(timer => timer.Cancel());
        _startTimers.Clear();
        _armedFaults.Clear();
    }

    /// <summary>Returns how many of these bytes pass. If it is fewer than all, a fault has broken the link.</summary>
    internal int Transmit(ServerLink link, Direction direction, int length)
    {
        var index = _armedFaults.FindIndex(fault => fault.Direction == direction);
        if (index < 0)
            return length;
        var fault = _armedFaults[index];
        if (fault.Offset >= length)
        {
            _armedFaults[index] = fault with { Offset = fault.Offset - length };
            return length;
        }

        _armedFaults.RemoveAt(index);
        link.Record($"FAULT: {direction} are lost after {fault.Offset} of {length} bytes");
        link.Break(direction);
        Hit(link, fault);
        return fault.Offset;
    }

    private void Start(Fault fault)
    {
        if (fault.Direction is not null)
            _armedFaults.Add(fault);
        else if (Hosts.SelectMany(host => host.Backends).ToArray() is [_, ..] backends)
            Hit(backends[random.Next(backends.Length)].Link, fault);
    }

    private void Hit(ServerLink link, Fault fault)
    {
        tally.Count(fault.Kind);
        if (fault.Kind == FaultKind.Silence)
        {
            link.Record("FAULT: silence");
            link.Break(Direction.Requests);
            link.Break(Direction.Replies);
        }

        var (host, backend) = Hosts
            .SelectMany(host => host.Backends, (host, backend) => (host, backend))
            .Single(pair => pair.backend.Link == link);
        RunAfter(fault.Delay, () => End(host, backend, fault.Kind));
    }

    private void End(LedgerHost host, LedgerBackend backend, FaultKind kind)
    {
        backend.Link.Record($"FAULT: {kind}");
        switch (kind)
        {
            case FaultKind.Reset or FaultKind.Silence:
                backend.Link.Reset();
                break;
            case FaultKind.ProxyError:
                backend.Link.Close(ErrorFields.Fatal(SqlState.ProtocolViolation, "query timeout in the proxy"));
                break;
            case FaultKind.IdleTimeout when backend.IsIdle:
                backend.Kill(ErrorFields.Fatal(SqlState.IdleSessionTimeout, "terminating idle session"));
                break;
            case FaultKind.Restart or FaultKind.Crash:
                var error = ErrorFields.Fatal(SqlState.AdminShutdown, "terminating connection due to shutdown");
                host.Stop(kind == FaultKind.Restart ? error : null);
                RunAfter(s_downtime, host.Start);
                break;
            case FaultKind.Drain:
                host.IsDraining = true;
                RunAfter(s_downtime, host.Start);
                break;
            case FaultKind.Promotion:
                var primary = Hosts.Single(candidate => !candidate.IsStandby);
                primary.Stop(null);
                Hosts.ForEach(each => each.SetRole(isStandby: each == primary));
                backend.Link.Close();
                RunAfter(s_downtime, primary.Start);
                break;
            case FaultKind.Kill:
                _ = KillCommand.KillAsync(pooler, [.. pooler.Registry.Databases]);
                RunAfter(s_downtime, () => PoolSet.Resume(pooler.Registry.Databases));
                RunAfter(s_downtime, () => backend.Link.Close());
                break;
            case FaultKind.Shutdown:
                pooler.StopSessions(StopRequest.ServerShutdown, _ => true);
                RunAfter(s_downtime, () => backend.Link.Close());
                break;
            default:
                backend.Link.Close();
                break;
        }
    }

    private void RunAfter(TimeSpan delay, Action step)
    {
        _pendingStepCount++;
        reactor.Schedule(delay, () =>
        {
            _pendingStepCount--;
            step();
        });
    }
}
