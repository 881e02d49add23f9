namespace Dcp.Tests.Simulation.Scripted;

/// <summary>A notification that was committed.</summary>
internal sealed record ScriptedNotification(string Database, int ProcessId, string Channel, string Payload);
