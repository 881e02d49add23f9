using System.Globalization;
using Dcp.Cluster.Pacemaker;

namespace Dcp.Cluster.Agents;

/// <summary>
/// Keeps a flapping node from holding back another node's report. Pacemaker has one timer for each attribute's delay,
/// and a change on any node restarts it. So while another node has the same fault, this one reports at most one
/// recovery in three delays. With the fault between two recoveries, that leaves a pause of more than one delay.
/// </summary>
internal sealed class FlapLimiter(PoolerRecord record, TimeProvider clock)
{
    private const string Fault = "0";
    private const int DelaysPerRecovery = 3;

    /// <summary>The last result of <see cref="ApplyAsync"/> for this attribute was a fault.</summary>
    internal bool ReportsFault(string name) => Read().GetValueOrDefault(name).IsFaulty;

    /// <summary>Returns the attribute as it is to be reported. A fault is never held back.</summary>
    internal async Task<DelayedValue> ApplyAsync(DelayedValue attribute)
    {
        var states = Read();
        var state = states.GetValueOrDefault(attribute.Name);
        var isFaulty = attribute.Value == Fault;
        if (isFaulty == state.IsFaulty)
            return attribute;

        var now = clock.GetUtcNow().UtcTicks;
        var isTooSoon = !isFaulty && Math.Abs(now - state.RecoveredAt) < DelaysPerRecovery * attribute.Delay.Ticks;
        if (isTooSoon && await HasAnotherFaultyNodeAsync(attribute.Name))
            return attribute with { Value = Fault };

        states[attribute.Name] = new State(isFaulty, isFaulty ? state.RecoveredAt : now);
        record.Flaps = [.. states.Select(pair => $"{pair.Key} {pair.Value.IsFaulty} {pair.Value.RecoveredAt}")];
        return attribute;
    }

    /// <summary>One of the reported faults is this node's own.</summary>
    private static async Task<bool> HasAnotherFaultyNodeAsync(string name)
    {
        var output = await AttributeQuery.RunAsync(name, HostReporter.ResponseTimeout);
        return AttributeQuery.Parse(output).Count(values => values.Contains(Fault)) > 1;
    }

    private Dictionary<string, State> Read()
    {
        Dictionary<string, State> states = [];
        foreach (var line in record.Flaps)
        {
            if (
                line.Split(' ') is [var name, var isFaulty, var time]
                && long.TryParse(time, CultureInfo.InvariantCulture, out var recoveredAt)
            )
                states[name] = new State(isFaulty == bool.TrueString, recoveredAt);
        }

        return states;
    }

    private readonly record struct State(bool IsFaulty, long RecoveredAt);
}

/// <summary>The value of a node attribute whose changes take effect after a delay. 0 means a fault.</summary>
internal sealed record DelayedValue(string Name, string Value, TimeSpan Delay);
