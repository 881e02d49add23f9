namespace Dcp.Server.Targets;

/// <summary>
/// Finds out whether an address leads to one standby, from the start times that new connections report. A restart or a
/// moved proxy changes the start time once. Only a balancer leads back to an earlier one. Any thread.
/// </summary>
internal sealed class AddressIdentity(TimeProvider clock)
{
    internal const string SeveralStandbys = "leads to several standbys";

    /// <summary>More standbys than a balancer is likely to have.</summary>
    private const int MaxStartTimes = 64;

    /// <summary>The time for which a doubt lasts without new evidence, and a former start time is remembered.</summary>
    private static readonly TimeSpan s_lifetime = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly List<(long StartTime, long LeftAt)> _former = [];
    private long _current;
    private volatile Verdict? _verdict;

    /// <summary>
    /// The reason why one poll cannot measure the address's lag, as the rest of a sentence about the host; null if it
    /// can.
    /// </summary>
    internal string? Doubt =>
        _verdict is { } verdict && clock.GetElapsedTime(verdict.ReachedAt) < s_lifetime ? verdict.Doubt : null;

    /// <summary>Records the start time that a new connection has reported.</summary>
    internal void Record(long startTime)
    {
        lock (_gate)
        {
            if (startTime == _current)
                return;
            _former.RemoveAll(former => clock.GetElapsedTime(former.LeftAt) >= s_lifetime);
            if (_former.RemoveAll(former => former.StartTime == startTime) > 0)
                SetDoubt(SeveralStandbys);
            else
                RenewDoubt();
            if (_former.Count == MaxStartTimes)
                _former.RemoveAt(0);
            if (_current != 0)
                _former.Add((_current, clock.GetTimestamp()));
            _current = startTime;
        }
    }

    /// <summary>Records that a standby has answered the query for its start time with this error.</summary>
    internal void RecordRefusal(string error) =>
        SetDoubt($"does not report its start time ({CheckResult.ToSingleLine(error)})");

    /// <summary>Lets a present doubt last, because its reason still holds.</summary>
    internal void RenewDoubt()
    {
        if (Doubt is { } doubt)
            SetDoubt(doubt);
    }

    private void SetDoubt(string doubt) => _verdict = new(doubt, clock.GetTimestamp());

    private sealed record Verdict(string Doubt, long ReachedAt);
}
