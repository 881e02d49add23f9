using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>A statement of dcp's own that a database may refuse, and that dcp can do without.</summary>
/// <param name="Consequence">A sentence that says what follows from a refusal.</param>
internal record OptionalStatement(string Name, string Consequence)
{
    /// <summary>False if another attempt would fail a client's request. Only RECONNECT allows one then.</summary>
    internal bool IsRetried { get; init; } = true;
}

/// <param name="Host">Null if the refusal counts for all hosts.</param>
internal sealed record Refusal(OptionalStatement Statement, string User, Target? Host, string Error)
{
    internal TimeSpan Pause { get; init; }

    /// <summary>The end of the pause (timestamp).</summary>
    internal long Until { get; init; }
}

/// <summary>
/// The statements that the hosts of one entry have refused with an error that they would give again. A database logs
/// each such error, so dcp tries again only after a growing pause, or after RECONNECT. Any thread.
/// </summary>
internal sealed class Refusals
{
    private static readonly TimeSpan s_minPause = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan s_maxPause = TimeSpan.FromHours(1);

    private readonly Lock _gate = new();

    /// <summary>By the name of the statement, because requests look here, and hashing its SQL takes long.</summary>
    private volatile Dictionary<(string Name, string User, Target? Host), Refusal>? _entries;

    /// <summary>The refusals whose pause lasts at this time.</summary>
    internal IEnumerable<Refusal> List(long now) => _entries?.Values.Where(entry => now < entry.Until) ?? [];

    internal Refusal? Find(OptionalStatement statement, string user, long now, Target? host = null) =>
        _entries?.GetValueOrDefault((statement.Name, user, host)) is { } entry && now < entry.Until ? entry : null;

    internal void Add(Refusal refusal, TimeProvider clock)
    {
        var (key, now) = ((refusal.Statement.Name, refusal.User, refusal.Host), clock.GetTimestamp());
        lock (_gate)
        {
            // An entry outlasts its pause, so that the next one can be longer.
            var entries = (_entries ?? []).Where(entry => entry.Value.Until > now - ToTicks(s_maxPause)).ToDictionary();
            var last = entries.GetValueOrDefault(key);
            if (now < last?.Until)
                return;

            var pause = last is null ? s_minPause : new(Math.Min(2 * last.Pause.Ticks, s_maxPause.Ticks));
            var until = refusal.Statement.IsRetried ? now + ToTicks(pause) : long.MaxValue;
            entries[key] = refusal with { Pause = pause, Until = until };
            _entries = entries;
        }

        long ToTicks(TimeSpan span) => (long)span.TotalSeconds * clock.TimestampFrequency;
    }

    internal void Clear() => _entries = null;
}
