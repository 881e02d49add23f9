namespace Dcp.Server.Pools;

/// <summary>
/// The order of a pool's queue while clients give up. First come, first served would then serve each client just as it
/// gives up. Exists only during an overload, next to the lists of <see cref="WaitingLine"/>. Under the pool's lock.
/// </summary>
/// <remarks>
/// <list type="number">
/// <item>A client that has outlasted the timeout of the others is patient. These come first, so
/// that none waits longer than in the order of arrival. If they then time out too, the timeout is raised to
/// theirs.</item>
/// <item>Applications share the other turns equally. Those in the background get what is left.</item>
/// <item>If the queue is too long to be served in time, an application's newest client gets its turn.</item>
/// <item>Otherwise its oldest client that can still finish gets it. This ends the overload: with the newest first, a
/// fixed number of busy clients would keep some of them waiting until they give up, forever.</item>
/// </list>
/// </remarks>
internal sealed class OverloadOrder(ClientTimeout estimate, WastedWork waste, PoolTime time, long since)
{
    /// <summary>Limit of places that are searched for a client on the server's own reactor.</summary>
    private const int MostSearched = 16;

    private readonly long _period = time.Ticks(TimeSpan.FromMilliseconds(250));
    private readonly Dictionary<(string? Name, bool IsBackground), ApplicationLine> _lines = [];

    /// <summary>The applications with a client that can still be served in time. The first one is next.</summary>
    private readonly Chain<ApplicationLine> _rotation = new();
    private readonly Chain<ApplicationLine> _background = new();
    private long _measuredAt = since;
    private int _turns;

    /// <summary>The average time between two turns; 0 until it is measured.</summary>
    private long _interval;

    /// <summary>The time that a transaction may need: at least twice the average.</summary>
    private long _duration;

    /// <summary>Adds a client behind the others of its application, or in front of them.</summary>
    internal void Add(Waiter client, bool isFirst = false)
    {
        var name = (client.Application, client.IsBackground);
        if (!_lines.TryGetValue(name, out var line))
            _lines[name] = line = new ApplicationLine(client.IsBackground);
        var place = client.Place ??= new QueuePlace(client);
        place.Line = line;
        if (isFirst)
            line.Places.AddFirst(place);
        else
            line.Places.AddLast(place);
        if (isFirst || line.InTime is null)
            SetInTime(line, place);
    }

    internal void Remove(Waiter client)
    {
        var place = client.Place!;
        var line = place.Line!;
        if (line.InTime == place)
            SetInTime(line, place.Next);
        line.Places.Remove(place);
        place.Line = null;
    }

    /// <summary>Chooses the client that gets a free server. At least one client must be waiting.</summary>
    /// <param name="home">Index of the server's reactor.</param>
    /// <param name="servers">The number of the pool's servers.</param>
    internal Waiter Choose(WaitingLine waiting, int home, int servers, long now)
    {
        Measure(servers, now);
        var timeout = estimate.Value;
        var oldest = waiting.First(ServerKind.Shared)!;
        if (oldest.IsEndingLogin || now - oldest.Since > estimate.PatientAfter)
            return oldest;

        // A client needs time for its transaction too.
        var longestWait = timeout - (timeout / 10) - _duration;
        var isShort = _interval > 0 && waiting.Count * _interval < timeout && longestWait > timeout / 4;
        while ((_rotation.First ?? _background.First) is { } line)
        {
            var place = isShort ? OldestSince(line, now - longestWait) : NewestSince(line, now - (timeout / 2));
            if (place is null)
                continue;
            RotationOf(line).Remove(line);
            RotationOf(line).AddLast(line);
            return Nearby(place, home, 2 * servers, isForward: isShort);
        }

        return waiting.Newest!;
    }

    /// <summary>The oldest client of an application that has asked at this time or later, or null.</summary>
    private QueuePlace? OldestSince(ApplicationLine line, long since)
    {
        var place = line.InTime;
        while (place is not null && place.Client.Since < since)
            place = place.Next;
        SetInTime(line, place);
        return place;
    }

    /// <summary>The newest client of an application if it has asked at this time or later, or null.</summary>
    private QueuePlace? NewestSince(ApplicationLine line, long since)
    {
        if (line.Places.Last!.Client.Since >= since)
            return line.Places.Last;
        SetInTime(line, null);
        return null;
    }

    /// <summary>Prefers a neighbour on the server's reactor, for the reason of decision 008.</summary>
    /// <param name="passed">Limit of places by which the neighbour may overtake.</param>
    private static Waiter Nearby(QueuePlace chosen, int home, int passed, bool isForward)
    {
        var place = chosen;
        for (var i = 0; i < MostSearched && place is not null; i++, place = isForward ? place.Next : place.Previous)
        {
            if (Math.Abs(place.Client.Number - chosen.Client.Number) > passed)
                break;
            if (place.Client.Home == home)
                return place.Client;
        }

        return chosen.Client;
    }

    /// <summary>
    /// Counts a turn, and measures their interval a few times a second. Clients that were too late by the old figures
    /// are then judged again.
    /// </summary>
    private void Measure(int servers, long now)
    {
        if (++_turns < servers || now - _measuredAt < _period)
            return;
        _interval = Math.Max(1, (now - _measuredAt) / _turns);
        _duration = Math.Max(2 * servers * _interval, waste.MaxUsualDuration ?? 0);
        (_measuredAt, _turns) = (now, 0);
        foreach (var (name, line) in _lines)
        {
            SetInTime(line, line.Places.First);
            if (line.Places.Count == 0)
                _lines.Remove(name);
        }
    }

    private Chain<ApplicationLine> RotationOf(ApplicationLine line) => line.IsBackground ? _background : _rotation;

    private void SetInTime(ApplicationLine line, QueuePlace? place)
    {
        line.InTime = place;
        if (place is null)
            line.Chain?.Remove(line);
        else if (line.Chain is null)
            RotationOf(line).AddLast(line);
    }
}

/// <summary>The waiting clients of one application during an overload, in the order of arrival.</summary>
internal sealed class ApplicationLine(bool isBackground) : Linked<ApplicationLine>
{
    internal bool IsBackground => isBackground;

    internal Chain<QueuePlace> Places { get; } = new();

    /// <summary>The first client that is not known to be too late; null if there is none.</summary>
    internal QueuePlace? InTime { get; set; }
}

/// <summary>A client's place in an <see cref="ApplicationLine"/>. Reused for every wait.</summary>
internal sealed class QueuePlace(Waiter client) : Linked<QueuePlace>
{
    internal Waiter Client => client;

    internal ApplicationLine? Line { get; set; }
}
