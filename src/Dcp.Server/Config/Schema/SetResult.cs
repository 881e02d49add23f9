namespace Dcp.Server.Config.Schema;

/// <summary>The result of SET: the present settings, and a text unless it has succeeded.</summary>
public sealed record SetResult(SettingOutcome Outcome, PoolerSettings Settings, string? Message);
