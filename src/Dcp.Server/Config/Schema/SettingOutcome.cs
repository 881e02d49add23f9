namespace Dcp.Server.Config.Schema;

/// <summary>The outcome of SET.</summary>
public enum SettingOutcome
{
    Changed,
    Unchanged,
    NeedsRestart,
    Unknown,
    BadValue,
}
