namespace Dcp.Server.Targets;

/// <summary>A target that can be chosen, with its current weight, which is above 0.</summary>
internal readonly record struct Candidate(TargetState Target, double Weight)
{
    /// <summary>Connections relative to the weight, after one more connection.</summary>
    internal double Load => (Target.ConnectionCount + 1) / Weight;
}
