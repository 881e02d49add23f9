using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running;

/// <summary>
/// Phases with their numbers of clients and rates. A client that is part of two consecutive phases keeps its
/// connection; clients with the highest numbers start last and stop first.
/// </summary>
internal static class LoadSchedule
{
    private const int MostPhases = 1000;
    private const string Form =
        "connections, cycles a second (- for as many as there can be), seconds of ramp, minutes";

    /// <summary>Reads a file with a phase in each line.</summary>
    /// <exception cref="WorkloadInputException">Not a valid schedule; the message has the line number.</exception>
    public static IReadOnlyList<LoadPhase> Read(string path)
    {
        List<LoadPhase> phases = [];
        foreach (var (index, line) in TextFile.Read(path).Split('\n').Index())
        {
            var text = line.Split('#')[0].Trim();
            if (text.Length == 0)
                continue;
            phases.Add(
                Parse(text)
                    ?? throw new WorkloadInputException(
                        $"{path}:{index + 1}: '{text}' is no phase; a line has {Form}: 64, -, 30, 5"
                    )
            );
        }

        return phases.Count is > 0 and <= MostPhases && phases.Any(phase => phase.Connections > 0)
            ? phases
            : throw new WorkloadInputException(
                $"{path}: 1 to {MostPhases} phases are needed, and one of them with connections; each line has {Form}"
            );
    }

    /// <summary>When a client is there, from the start of the run on; times that touch each other are two.</summary>
    /// <param name="number">Number of the client in the whole run, from 0.</param>
    public static IEnumerable<(TimeSpan From, TimeSpan To)> TimesOf(IReadOnlyList<LoadPhase> phases, int number)
    {
        var start = TimeSpan.Zero;
        var before = 0;
        foreach (var phase in phases)
        {
            var end = start + phase.Duration;
            var (was, stays) = (number < before, number < phase.Connections);
            if (was && stays)
                yield return (start, end);
            else if (stays)
                yield return (start + (phase.Ramp * ((number - before) / (double)(phase.Connections - before))), end);
            else if (was && phase.Ramp > TimeSpan.Zero)
                yield return (start, start + (phase.Ramp * ((before - number) / (double)(before - phase.Connections))));
            (start, before) = (end, phase.Connections);
        }
    }

    private static LoadPhase? Parse(string text)
    {
        var words = text.Split(',', StringSplitOptions.TrimEntries);
        if (
            words.Length != 4
            || !int.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var connections)
            || connections > RunPlan.MaximumConnections
            || Number(words[2]) is not { } ramp
            || Number(words[3]) is not (> 0 and { } minutes)
            || ramp > 60 * minutes
        )
            return null;
        var rate = words[1] is "-" or "" ? null : Number(words[1]);
        if (rate is null ? words[1] is not ("-" or "") : rate is <= 0 or > RunPlan.MaximumRate)
            return null;
        return new LoadPhase(connections, rate, TimeSpan.FromSeconds(ramp), TimeSpan.FromMinutes(minutes));
    }

    /// <summary>Up to a week's worth of seconds; null for anything else.</summary>
    private static double? Number(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && number <= 604_800
            ? number
            : null;
}

/// <summary>A part of a run's schedule.</summary>
/// <param name="Connections">Clients at its end; 0 for a pause.</param>
/// <param name="Rate">Cycles a second over all connections; null for as many as there can be.</param>
/// <param name="Ramp">Time from its start in which clients are added or removed, evenly.</param>
/// <param name="Duration">The ramp included.</param>
internal sealed record LoadPhase(int Connections, double? Rate, TimeSpan Ramp, TimeSpan Duration);
