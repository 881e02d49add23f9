using Dcp.Server.Config.Schema;
using Dcp.Server.Frontends;

namespace Dcp.Server.Admin.Shows;

/// <summary>
/// The frontends with their addresses, the number of connected and waiting clients, and the amount of data.
/// </summary>
internal sealed class FrontendsShow()
    : Show(
        "FRONTENDS",
        "name = frontend name",
        "bind = listen addresses",
        "balance = load balancing algorithm",
        "sessions:int4 = current client connections",
        "max_sessions:int4 = peak client connections",
        "maxconn:int4 = connection limit",
        "waiting:int4 = current queue length",
        "max_waiting:int4 = peak queue length",
        "total_sessions:int8 = total client connections",
        "bytes_in:int8 = bytes from clients",
        "bytes_out:int8 = bytes to clients",
        "denied:int8 = rejected clients",
        "errors:int8 = clients that could not be connected to a server",
        "retries:int8 = connection retries",
        "targets_up:int4 = servers that are up",
        "targets:int4 = total servers"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        context.Control.Frontends.All.Select(frontend => Row(frontend.Snapshot()));

    private static string?[] Row(FrontendSnapshot frontend) =>
        [
            frontend.Config.Name,
            string.Join(", ", frontend.Config.Binds),
            ValueKinds.Balance.Format(frontend.Config.Balance),
            Cell.Format(frontend.ClientCount),
            Cell.Format(frontend.PeakSessions),
            Cell.Format(frontend.Config.MaxConn),
            Cell.Format(frontend.WaitingCount),
            Cell.Format(frontend.PeakWaitingCount),
            Cell.Format(frontend.TotalConnections),
            Cell.Format(frontend.BytesReceived),
            Cell.Format(frontend.BytesSent),
            Cell.Format(frontend.DeniedCount),
            Cell.Format(frontend.FailedCount),
            Cell.Format(frontend.Retries),
            Cell.Format(frontend.Targets.Count(member => member.IsUp)),
            Cell.Format(frontend.Targets.Count),
        ];
}
