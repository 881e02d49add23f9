using Dcp.Terminal;

namespace Dcp.Workload.Workloads.Flights;

/// <summary>The phases of a flight, which only ever moves forward through them.</summary>
internal static class FlightPhase
{
    public static IReadOnlyList<string> All { get; } = ["SCHEDULED", "BOARDING", "DEPARTED", "ARRIVED"];

    /// <summary>Returns the next phase. The last phase is followed by itself.</summary>
    /// <exception cref="ExternalFailureException">The data contains an unknown phase.</exception>
    public static string Next(string phase)
    {
        for (var i = 0; i < All.Count; i++)
        {
            if (All[i] == phase)
                return All[Math.Min(i + 1, All.Count - 1)];
        }

        throw new ExternalFailureException($"a flight has the unknown phase '{phase}'");
    }
}
