using Dcp.Tests.Simulation.Scripted;

namespace Dcp.Tests.Simulation.Recovery;

/// <summary>Lets some of dcp's own statements in a row meet a fault. A login counts as a statement.</summary>
/// <param name="First">The number of own statements that run before them.</param>
internal sealed record FaultPlan(ScriptedFault Fault, int First, int Count)
{
    internal static FaultPlan None { get; } = new(new ScriptedFault.Cut(), 0, 0);

    internal bool Includes(int number) => number >= First && number < First + Count;
}

/// <param name="Host">The host's position in the entry.</param>
internal sealed record InjectedFault(ScriptedFault Fault, int Host, string Sql)
{
    public override string ToString() =>
        $"{Fault} on host {Host} at {(Sql.Length > 160 ? $"{Sql[..60]} ... {Sql[^100..]}" : Sql)}";
}
