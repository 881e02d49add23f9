namespace Dcp.Server.Telemetry;

/// <content>Closed connections, which are counted even if they are not logged.</content>
internal sealed partial class PoolerLog
{
    internal void ClientClosed(string who, CloseReason reason, long seconds) =>
        Closed(CloseSide.Client, who, reason, seconds);

    internal void ServerClosed(string who, CloseReason reason, long seconds) =>
        Closed(CloseSide.Server, who, reason, seconds);

    private void Closed(CloseSide side, string who, CloseReason reason, long seconds)
    {
        Closes.Increment(side, reason.Label);
        LogClosed(GetLevel(connections().Disconnections), who, reason.Text, seconds);
    }
}
