using Dcp.Server.Config;

namespace Dcp.Server.Targets;

/// <summary>The rule for a <see cref="SharedDeadline"/>.</summary>
/// <param name="Base">The time for a near host. A far one also gets the time that the requests travel.</param>
/// <param name="Max">The limit for both together.</param>
internal readonly record struct TimeLimit(TimeSpan Base, TimeSpan Max)
{
    /// <summary>A host gets all of <see cref="Max"/> as soon as it has begun to answer.</summary>
    internal bool WaitsForSlowHost { get; init; }

    /// <summary>A limit that the operator has set.</summary>
    internal static TimeLimit Total(TimeSpan time) => new(time, time);

    /// <summary>A limit that dcp has chosen without knowing the distance.</summary>
    internal static TimeLimit PlusRoundTrips(TimeSpan time) => new(time, TimeSpan.MaxValue);

    internal static TimeLimit For(CheckConfig check) =>
        check.Timeout is { } timeout ? Total(timeout) : PlusRoundTrips(check.Interval);

    /// <summary>The limit for requests that travel for this time in total.</summary>
    internal TimeSpan Allow(TimeSpan travelTime) => Base + travelTime < Max ? Base + travelTime : Max;
}
