namespace Dcp.Server.Telemetry;

/// <content>Closed connections, which are counted even if they are not logged.</content>
internal sealed partial class PoolerLog
{
    internal void ClientClosed(string who, CloseReason reason, long seconds, bool isQuiet = false) =>
        RecordClose(CloseSide.Client, who, reason, seconds, isQuiet);

    internal void ServerClosed(string who, CloseReason reason, long seconds, bool isQuiet = false) =>
        RecordClose(CloseSide.Server, who, reason, seconds, isQuiet);

    private void RecordClose(CloseSide side, string who, CloseReason reason, long seconds, bool isQuiet)
    {
        CloseCounts.Increment(side, reason.Label);
        LogClosed(GetLevel(!isQuiet && connections().LogsDisconnections), who, reason.Text, seconds);
    }
}
