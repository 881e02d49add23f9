using System.Globalization;

namespace Dcp.Lab;

/// <summary>A fencing action handled by the lab's BMC.</summary>
/// <param name="At">The time of the action on the machine's monotonic clock, as returned by
/// <see cref="TimeProvider.GetTimestamp"/>.</param>
/// <param name="WasExecuted">False if the BMC refused the action.</param>
internal sealed record FenceEvent(long At, string Host, bool WasExecuted)
{
    internal static void Append(LabDirectory lab, FenceEvent fencing) =>
        File.AppendAllText(lab.FenceLog, $"{fencing.At} {fencing.Host} {(fencing.WasExecuted ? "off" : "refused")}\n");

    internal static IReadOnlyList<FenceEvent> Read(LabDirectory lab) =>
        !File.Exists(lab.FenceLog)
            ? []
            :
            [
                .. File.ReadAllLines(lab.FenceLog)
                    .Select(line => line.Split(' '))
                    .Where(words => words.Length == 3)
                    .Select(words => new FenceEvent(
                        long.Parse(words[0], CultureInfo.InvariantCulture),
                        words[1],
                        words[2] == "off"
                    )),
            ];
}
