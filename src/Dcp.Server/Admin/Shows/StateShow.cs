namespace Dcp.Server.Admin.Shows;

/// <summary>The present activity and the transport of the whole process.</summary>
internal sealed class StateShow()
    : Show("STATE", "key = active, paused, suspended, transport", "value = yes or no; io_uring or sockets")
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var paused = context.Host.Pools.IsAllPaused;
        var suspended = context.Host.IsSuspended;
        return
        [
            ["active", Cell.YesNo(!paused && !suspended)],
            ["paused", Cell.YesNo(paused)],
            ["suspended", Cell.YesNo(suspended)],
            ["transport", context.Control.TransportName],
        ];
    }
}
