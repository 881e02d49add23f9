namespace Dcp.Tests.Simulation.Commits;

/// <summary>The readable record of a world's histories.</summary>
internal sealed class Timeline(TimeProvider clock)
{
    private List<string> _lines = [];
    private long _startedAt;

    /// <summary>Starts a new history, and returns the list that receives its lines.</summary>
    internal List<string> Begin()
    {
        _startedAt = clock.GetTimestamp();
        return _lines = [];
    }

    internal void Add(string actor, string text) =>
        _lines.Add($"{(int)clock.GetElapsedTime(_startedAt).TotalMilliseconds, 5} ms  {actor, -12} {text}");
}
