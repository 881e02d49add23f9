using Dcp.Wire;

namespace Dcp.Tests.Simulation.Primaries;

/// <summary>
/// One seed's history of a replicated database, in which replaced primaries keep running. Each event ends with a write
/// on the right primary, so dcp knows that one. No write may reach another host.
/// </summary>
internal sealed class HostHistory(ReplicatedDatabase database, int seed)
{
    private readonly System.Random _random = new(seed);
    private readonly List<string> _events = [];
    private DatabaseHost _primary = database.Hosts[0];

    private DatabaseHost[] Others => Array.FindAll(database.Hosts, host => host != _primary);

    internal static async Task RunAsync(string check, int seed)
    {
        await using ReplicatedDatabase database = new(check, hostCount: 2 + (seed / 2 % 2), seed);
        new HostHistory(database, seed).Run();
        Assert.Equal(0, database.World.Log.Count("internal error"));
    }

    private void Run()
    {
        AwaitWrite();
        for (var i = 0; i < 10; i++)
        {
            Play(FailOver, FailOver, Interrupt, Interrupt, Interrupt, RestartAsStandby, RebuildOne, FailBack, Restore);
            AwaitWrite();
            Wait();
        }
    }

    private void FailOver()
    {
        var (old, next) = (_primary, Choose(Others));
        if (!next.IsStandby)
            Rebuild(next);
        old.Stop();
        Wait();
        Promote(next);
        AwaitWrite();
        old.Start();
    }

    /// <summary>One fault follows another, so that a check can pass while logins still fail.</summary>
    private void Interrupt()
    {
        var host = Choose(_primary, _primary, Choose(Others));
        _events.Add(host.Name);
        for (var count = _random.Next(1, 4); count > 0; count--)
        {
            var fault = Choose<Action<DatabaseHost>>(Stop, Move, MissChecks, Hang, RefuseLogins);
            _events.Add(fault.Method.Name);
            fault(host);
            Wait();
            host.Start();
        }
    }

    private static void Stop(DatabaseHost host) => host.Stop();

    private static void Move(DatabaseHost host) => host.Move();

    private static void MissChecks(DatabaseHost host) => host.Database.StopListening();

    private static void Hang(DatabaseHost host)
    {
        host.Database.IgnoresNewConnections = true;
        host.EndSessions();
    }

    private void RefuseLogins(DatabaseHost host)
    {
        var sqlState = Choose(SqlState.TooManyConnections, SqlState.CannotConnectNow, SqlState.InvalidAuthorization);
        host.Database.LoginError = ErrorFields.Fatal(sqlState, "refused");
        host.EndSessions();
    }

    private void RestartAsStandby()
    {
        Rebuild(_primary);
        Wait();
        Promote(_primary);
    }

    private void RebuildOne() => Rebuild(Choose(Others));

    /// <summary>The operator returns to a replaced primary, whose timeline stays the lower one.</summary>
    private void FailBack()
    {
        if (Others.Where(host => !host.IsStandby).MaxBy(host => host.Timeline) is { } old)
            StartOver(old, old.Timeline, old.SystemId);
    }

    /// <summary>Any host gets a base backup or a dump, which makes it another system.</summary>
    private void Restore() => StartOver(Choose(database.Hosts), 1, Choose(_primary.SystemId, _primary.SystemId + 1));

    private void StartOver(DatabaseHost primary, uint timeline, long systemId)
    {
        _events.Add($"{primary.Name} on timeline {timeline} of system {systemId}");
        Array.ForEach(database.Hosts, Stop);
        Wait();
        (_primary = primary).Become(isStandby: false, timeline, systemId);
        primary.Start();
        Array.ForEach(Others, Rebuild);
    }

    private void Rebuild(DatabaseHost host)
    {
        _events.Add($"rebuild {host.Name}");
        host.Stop();
        Wait();
        host.Follow(_primary);
        host.Start();
    }

    private void Promote(DatabaseHost host)
    {
        _events.Add($"promote {host.Name}");
        (_primary = host).Promote();
        foreach (var standby in Others.Where(other => other.IsStandby))
            standby.Follow(host);
    }

    /// <summary>Lets time pass, perhaps too little for a check to notice anything.</summary>
    private void Wait()
    {
        for (var count = Choose(0, 2, 6, 14); count > 0; count--)
        {
            if (_random.Next(25) == 0)
                Play(database.Reload, database.RestartOnline);
            TryWrite();
        }
    }

    private void AwaitWrite()
    {
        for (var attempt = 0; !TryWrite(); attempt++)
        {
            if (attempt == 60)
                Fail($"writes do not resume on {_primary.Name}");
        }
    }

    private bool TryWrite()
    {
        var reached = database.TryWrite();
        if (Array.Find(reached, host => host != _primary || host.IsStandby) is { } wrong)
            Fail($"a write reached {wrong.Name}");
        return reached.Length > 0;
    }

    private void Play(params Action[] events)
    {
        var chosen = Choose(events);
        _events.Add(chosen.Method.Name);
        chosen();
    }

    private T Choose<T>(params T[] choices) => choices[_random.Next(choices.Length)];

    private void Fail(string failure)
    {
        var targets =
            from row in database.RunCommand("SHOW TARGETS")
            select $"{row["name"]} {row["status"]} {row["role"]} {row["timeline"]} {row["system_id"]}";
        Assert.Fail($"seed {seed}: {failure}\n{string.Join(", ", _events)}\n{string.Join('\n', targets)}");
    }
}
