namespace Dcp.Cli.Switchover;

/// <param name="ResumeCommand">The command line that continues this switchover.</param>
/// <param name="ClosesAll">No server connection may be open during the command.</param>
/// <param name="AllowsSame">The entries may reach the same database afterward.</param>
internal sealed record SwitchoverOptions(
    IReadOnlyList<string> Entries,
    string ResumeCommand,
    TimeSpan PauseTimeout,
    TimeSpan CheckTimeout,
    bool ClosesAll,
    bool AllowsSame
);
