using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Corosync;

namespace Dcp.Cluster.Distribution;

/// <summary>A process group of Corosync, which encrypts its messages between nodes. One caller at a time.</summary>
internal sealed class CorosyncTransport : ISyncTransport
{
    private const string GroupName = "dcp-sync";

    private readonly CorosyncHandles _corosync = TranslateErrors(() => new CorosyncHandles(GroupName));

    public int NodeId => _corosync.NodeId;

    public Task<bool> TrySendAsync(byte[] message) =>
        Task.FromResult(TranslateErrors(() => _corosync.TrySend(message)));

    /// <summary>Blocks its thread, because the process has nothing else to do.</summary>
    public unsafe Task<IReadOnlyList<GroupEvent>> ReceiveAsync(TimeSpan timeout)
    {
        EventDescriptors.EventPollFd pollEntry = new()
        {
            Descriptor = _corosync.GroupDescriptor,
            Events = EventDescriptors.Readable,
        };
        _ = EventDescriptors.Poll(&pollEntry, 1, (int)timeout.TotalMilliseconds);
        return Task.FromResult(TranslateErrors(Dispatch));
    }

    public void Dispose() => _corosync.Dispose();

    private IReadOnlyList<GroupEvent> Dispatch()
    {
        _corosync.Dispatch();
        GroupEvent[] events = [.. _corosync.Events];
        _corosync.Events.Clear();
        return events;
    }

    private static T TranslateErrors<T>(Func<T> call)
    {
        try
        {
            return call();
        }
        catch (CorosyncException e)
        {
            throw new ClusterException(e.Message, e);
        }
    }
}
