namespace Dcp.Server.Targets;

/// <summary>
/// Spreads checks over time, so that many targets are not checked at once. Each schedule has its own beginning, derived
/// from its name, and its intervals vary by a few percent. Equal names have equal schedules, so that a run can be
/// repeated.
/// </summary>
internal sealed class CheckSchedule(string name)
{
    private const double GoldenRatio = 0.618033988749895;
    private const double Jitter = 0.1;

    /// <summary>Limit for the time before the first check, which is shorter if the interval is.</summary>
    private static readonly TimeSpan s_maxInitialDelay = TimeSpan.FromMilliseconds(500);

    private double _phase = GetInitialPhase(name);

    internal TimeSpan GetInitialDelay(TimeSpan interval) =>
        (interval < s_maxInitialDelay ? interval : s_maxInitialDelay) * NextPhase();

    /// <summary>The interval, varied by a few percent.</summary>
    internal TimeSpan GetNextDelay(TimeSpan interval) => interval * (1 + (Jitter * (NextPhase() - 0.5)));

    /// <summary>Advances the phase by the golden ratio, which spreads any number of phases evenly.</summary>
    private double NextPhase() => _phase = (_phase + GoldenRatio) % 1;

    private static double GetInitialPhase(string name)
    {
        var hash = 2166136261u;
        foreach (var c in name)
            hash = (hash ^ c) * 16777619;
        return hash / (double)uint.MaxValue;
    }
}
