namespace Dcp.Server.Admin.Shows;

/// <summary>The present activity and the transport of the whole process.</summary>
internal sealed class StateShow()
    : Show("STATE", "key = active, paused, suspended, transport", "value = yes or no; io_uring or sockets")
{
    private protected override IEnumerable<string?[]> Rows(ConsoleContext call)
    {
        var paused = call.Host.Pools.IsAllPaused;
        var suspended = call.Host.IsSuspended;
        return
        [
            ["active", Cell.YesNo(!paused && !suspended)],
            ["paused", Cell.YesNo(paused)],
            ["suspended", Cell.YesNo(suspended)],
            ["transport", call.Control.TransportName],
        ];
    }
}
