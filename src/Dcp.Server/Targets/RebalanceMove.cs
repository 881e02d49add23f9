namespace Dcp.Server.Targets;

/// <summary>A target that has more than its share of connections, and the one that lacks most.</summary>
/// <param name="Surplus">The number of connections that <paramref name="From"/> has above its share; at least
/// 1.</param>
internal readonly record struct RebalanceMove(TargetState From, TargetState To, int Surplus);
