namespace Dcp.Server.Targets;

/// <summary>A move of connections from the target furthest above its share to the one furthest below.</summary>
/// <param name="Surplus">The number of connections that <paramref name="From"/> has above its share; at least
/// 1.</param>
internal readonly record struct RebalanceMove(TargetState From, TargetState To, int Surplus);
