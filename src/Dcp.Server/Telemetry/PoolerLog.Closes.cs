namespace Dcp.Server.Telemetry;

/// <content>Closed connections, which are counted even if they are not logged.</content>
internal sealed partial class PoolerLog
{
    internal void ClientClosed(string who, CloseReason reason, long seconds, bool isQuiet = false) =>
        Closed(CloseSide.Client, who, reason, seconds, isQuiet);

    internal void ServerClosed(string who, CloseReason reason, long seconds) =>
        Closed(CloseSide.Server, who, reason, seconds, isQuiet: false);

    private void Closed(CloseSide side, string who, CloseReason reason, long seconds, bool isQuiet)
    {
        CloseCounts.Increment(side, reason.Label);
        LogClosed(GetLevel(!isQuiet && connections().Disconnections), who, reason.Text, seconds);
    }
}
