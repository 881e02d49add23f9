using Dcp.Server.Telemetry;

namespace Dcp.Server.Notifications;

/// <summary>The memory for the queued notifications of all hubs. Any thread.</summary>
internal sealed class NotificationBudget(MemoryBudget memory)
{
    internal const int MaxBytes = 64 * 1024 * 1024;

    /// <summary>A hub may always queue this much, so that other databases cannot stop its listeners.</summary>
    internal const int MinBytesPerHub = 64 * 1024;

    /// <summary>This much may always be held from a server that cannot pause, because it owes a response.</summary>
    internal const int MinBytesPerServer = 2 * 1024 * 1024;

    private long _usedBytes;
    private int _laggingHubCount;

    private long Limit => Math.Min(MaxBytes, memory.Limit / 4);

    /// <summary>A hub with this backlog must pause. At the limit, that applies to those above an equal share.</summary>
    internal bool IsExceededBy(long hubBytes) =>
        hubBytes > MinBytesPerHub
        && (
            (Volatile.Read(ref _usedBytes) >= Limit && hubBytes * Volatile.Read(ref _laggingHubCount) >= Limit)
            || !memory.HasRoom(MemoryUse.Notifications)
        );

    /// <summary>A client with this much unsent output may get no more notifications from its own server.</summary>
    internal bool IsExceededByClient(long unsentBytes) =>
        unsentBytes > MinBytesPerServer && (unsentBytes >= Limit || !memory.HasRoom(MemoryUse.Notifications));

    internal void OnBacklogChanged(long oldBytes, long newBytes)
    {
        Interlocked.Add(ref _usedBytes, newBytes - oldBytes);
        memory.Charge(newBytes - oldBytes);
        var (wasLagging, isLagging) = (oldBytes > MinBytesPerHub, newBytes > MinBytesPerHub);
        if (wasLagging != isLagging)
            Interlocked.Add(ref _laggingHubCount, isLagging ? 1 : -1);
    }
}
