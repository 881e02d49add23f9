using System.Globalization;
using Dcp.Terminal;
using Dcp.Workload.Workloads;

namespace Dcp.Workload.Running;

/// <summary>
/// A sequence of phases, each with a client count and a rate. A client that is active in consecutive phases keeps its
/// connection. The highest-numbered clients start last and stop first.
/// </summary>
internal static class LoadSchedule
{
    private const int MaxPhases = 1000;
    private const string LineFormat = "connections, cycles per second (- for unlimited), ramp seconds, minutes";

    /// <summary>The first line of dbworkload's schedules, whose ramps are in minutes.</summary>
    private const string DbworkloadHeader = "connections,max_rate,ramp,duration";

    /// <summary>Reads a file with one phase per line, in dcp's format or dbworkload's.</summary>
    /// <exception cref="BadInputException">The schedule is invalid.</exception>
    public static IReadOnlyList<LoadPhase> Read(string path)
    {
        var rows = ScheduleRow.ReadAll(path, TextFile.Read(path));
        var headerIndex = rows.FindIndex(IsDbworkloadHeader);
        // The lines above the header are a title. A phase there could have its ramp in either unit.
        if (rows.Take(headerIndex).FirstOrDefault(row => Parse(row.Cells, rampUnitSeconds: 1) is not null) is { } early)
            throw new BadInputException(
                $"{early.Location}: a phase precedes the header, so its ramp could be in seconds or minutes; "
                    + "move the header above it"
            );
        List<LoadPhase> phases =
        [
            .. rows.Skip(headerIndex + 1).Select(row => headerIndex < 0 ? ParseOwn(row) : ParseDbworkload(row)),
        ];
        return phases.Count is > 0 and <= MaxPhases && phases.Any(phase => phase.Connections > 0)
            ? phases
            : throw new BadInputException(
                $"{path}: expected 1 to {MaxPhases} phases, at least one with connections; each line has {LineFormat}"
            );
    }

    /// <summary>
    /// The intervals in which a client is active, relative to the start of the run. Adjacent ones are not merged.
    /// </summary>
    /// <param name="clientNumber">The client's zero-based number in the whole run.</param>
    public static IEnumerable<(TimeSpan From, TimeSpan To)> GetActiveIntervals(
        IReadOnlyList<LoadPhase> phases,
        int clientNumber
    )
    {
        var start = TimeSpan.Zero;
        var previousClients = 0;
        foreach (var phase in phases)
        {
            var end = start + phase.Duration;
            var (wasActive, isActive) = (clientNumber < previousClients, clientNumber < phase.Connections);
            if (wasActive && isActive)
                yield return (start, end);
            else if (isActive)
                yield return (
                    start
                        + (
                            phase.Ramp
                            * ((clientNumber - previousClients) / (double)(phase.Connections - previousClients))
                        ),
                    end
                );
            else if (wasActive && phase.Ramp > TimeSpan.Zero)
                yield return (
                    start,
                    start
                        + (
                            phase.Ramp
                            * ((previousClients - clientNumber) / (double)(previousClients - phase.Connections))
                        )
                );
            (start, previousClients) = (end, phase.Connections);
        }
    }

    private static bool IsDbworkloadHeader(ScheduleRow row) =>
        string.Join(',', row.Cells)
            .Replace(" ", "", StringComparison.Ordinal)
            .Equals(DbworkloadHeader, StringComparison.OrdinalIgnoreCase);

    private static LoadPhase ParseOwn(ScheduleRow row) =>
        Parse(row.GetNumbers(), rampUnitSeconds: 1)
        ?? throw new BadInputException(
            row.Text.Contains("connections", StringComparison.OrdinalIgnoreCase)
                ? $"{row.Location}: unknown header '{row.Text}'; use {DbworkloadHeader} for ramps in minutes, "
                    + "or no header for ramps in seconds"
                : $"{row.Location}: invalid phase '{row.Text}'; expected {LineFormat}, such as 64, -, 30, 5"
        );

    /// <summary>In dbworkload, an empty field is 0, and a rate of 0 is unlimited.</summary>
    private static LoadPhase ParseDbworkload(ScheduleRow row)
    {
        var (location, text) = row;
        var words = Array.ConvertAll(row.GetNumbers(), word => word.Length == 0 ? "0" : word);
        if (words is [_, "0", ..])
            words[1] = "-";
        return Parse(words, rampUnitSeconds: 60) switch
        {
            null => throw new BadInputException(
                $"{location}: invalid phase '{text}'; expected {DbworkloadHeader}, such as 64,,1,5, "
                    + "with a duration above 0 minutes that includes the ramp"
            ),
            { Connections: 0, Rate: not null } => throw new BadInputException(
                $"{location}: max_rate needs a number of connections, because dcp adds none to reach a rate"
            ),
            var phase => phase,
        };
    }

    private static LoadPhase? Parse(string[] words, int rampUnitSeconds)
    {
        if (
            words.Length != 4
            || !int.TryParse(words[0], NumberStyles.None, CultureInfo.InvariantCulture, out var connections)
            || connections > RunPlan.MaxConnections
            || (ParseNumber(words[2]) * rampUnitSeconds) is not { } ramp
            || ParseNumber(words[3]) is not (> 0 and { } minutes)
            || ramp > 60 * minutes
        )
            return null;
        var rate = words[1] is "-" or "" ? null : ParseNumber(words[1]);
        if (rate is null ? words[1] is not ("-" or "") : rate is <= 0 or > RunPlan.MaxRate)
            return null;
        return new LoadPhase(connections, rate, TimeSpan.FromSeconds(ramp), TimeSpan.FromMinutes(minutes));
    }

    /// <summary>Parses a number up to 604,800 (a week in seconds). Returns null for anything else.</summary>
    private static double? ParseNumber(string text) =>
        double.TryParse(text, NumberStyles.AllowDecimalPoint, CultureInfo.InvariantCulture, out var number)
        && number <= 604_800
            ? number
            : null;
}

/// <summary>One phase of a load schedule.</summary>
/// <param name="Connections">The client count after the ramp; 0 for a pause.</param>
/// <param name="Rate">Total cycles per second; null for unlimited.</param>
/// <param name="Ramp">The initial period over which clients are evenly added or removed.</param>
/// <param name="Duration">Includes the ramp.</param>
internal sealed record LoadPhase(int Connections, double? Rate, TimeSpan Ramp, TimeSpan Duration);
