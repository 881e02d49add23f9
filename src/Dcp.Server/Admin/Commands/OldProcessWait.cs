using Dcp.Server.Takeover;

namespace Dcp.Server.Admin.Commands;

/// <summary>
/// Waits until a command also holds for the clients that an online restart has left on the old process.
/// </summary>
/// <param name="oldProcess">Null if there is none.</param>
/// <param name="database">The command's database; empty for all.</param>
/// <param name="includesPause">Also waits until a pause is complete there.</param>
internal sealed class OldProcessWait(OldProcess? oldProcess, string database, bool includesPause = false)
{
    private readonly long _ticket = oldProcess?.Synchronize() ?? 0;

    internal bool IsOver => HasSucceeded || oldProcess is { IsUnresponsive: true };

    internal string Subject => $"the old process (pid {oldProcess?.ProcessId})";

    /// <summary>The error of a wait that is over; null if it has succeeded.</summary>
    internal string? Failure =>
        !HasSucceeded && oldProcess is { IsUnresponsive: true }
            ? $"{Subject} does not respond, so the command has not reached its clients; kill that process"
            : null;

    private bool HasSucceeded => oldProcess?.HasApplied(_ticket, database, includesPause) ?? true;

    /// <summary>Waits, and then sends the command's response.</summary>
    internal static async Task CompleteAsync(CommandContext context, string tag, string? database = null)
    {
        OldProcessWait wait = new(context.Control.OldProcess, database ?? context.Argument);
        if (!await context.WaitUntilAsync(() => wait.IsOver))
            return;
        if (wait.Failure is { } failure)
            context.Error(failure, Wire.SqlState.SystemError);
        else
            context.Complete(tag);
    }
}
