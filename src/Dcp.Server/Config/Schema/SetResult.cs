namespace Dcp.Server.Config.Schema;

/// <summary>The result of SET: the settings now in effect, and an error message if it failed.</summary>
public sealed record SetResult(SettingOutcome Outcome, PoolerSettings Settings, string? Message);

/// <summary>The outcome of SET.</summary>
public enum SettingOutcome
{
    Changed,
    Unchanged,
    NeedsRestart,
    Unknown,
    BadValue,
}
