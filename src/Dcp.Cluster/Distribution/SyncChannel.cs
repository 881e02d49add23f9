using System.Text.Json;
using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Corosync;

namespace Dcp.Cluster.Distribution;

/// <summary>
/// Messages between commands and the nodes' helpers, in a process group of Corosync. Corosync encrypts and
/// authenticates them with the cluster's key. One caller at a time.
/// </summary>
internal sealed class SyncChannel : IDisposable
{
    private const string GroupName = "dcp-sync";

    private static readonly TimeSpan s_retryInterval = TimeSpan.FromMilliseconds(50);
    private static readonly TimeSpan s_sendTimeout = TimeSpan.FromSeconds(60);

    private readonly CorosyncHandles _corosync = TranslateErrors(() => new CorosyncHandles(GroupName));

    /// <exception cref="ClusterException">Corosync is not available.</exception>
    internal async Task SendAsync(SyncMessage message, CancellationToken cancellation)
    {
        var bytes = JsonSerializer.SerializeToUtf8Bytes(message, SyncJson.Default.SyncMessage);
        var startedAt = TimeProvider.System.GetTimestamp();
        while (!TranslateErrors(() => _corosync.TrySend(bytes)))
        {
            if (TimeProvider.System.GetElapsedTime(startedAt) > s_sendTimeout)
                throw new ClusterException("Corosync does not accept messages; see 'dcp cluster status'");
            await Task.Delay(s_retryInterval, cancellation).ConfigureAwait(false);
        }
    }

    /// <summary>Blocks until something arrives or the time is over. The result may be empty.</summary>
    /// <exception cref="ClusterException">Corosync is not available.</exception>
    internal unsafe List<SyncMessage> Receive(TimeSpan timeout)
    {
        EventDescriptors.EventPollFd pollEntry = new()
        {
            Descriptor = _corosync.GroupDescriptor,
            Events = EventDescriptors.Readable,
        };
        _ = EventDescriptors.Poll(&pollEntry, 1, (int)timeout.TotalMilliseconds);
        return TranslateErrors(() =>
        {
            _corosync.Dispatch();
            var messages = _corosync.Events.OfType<GroupEvent.Message>().Select(Decode).OfType<SyncMessage>().ToList();
            _corosync.Events.Clear();
            return messages;
        });
    }

    /// <summary>Sends a request, and collects replies until these nodes have answered or the time is over.</summary>
    internal async Task<IReadOnlyList<SyncMessage>> RequestAsync(
        SyncMessage request,
        IReadOnlyCollection<string> nodes,
        TimeSpan timeout,
        CancellationToken cancellation
    )
    {
        await SendAsync(request, cancellation).ConfigureAwait(false);
        Dictionary<string, SyncMessage> replies = [];
        var startedAt = TimeProvider.System.GetTimestamp();
        while (!nodes.All(replies.ContainsKey) && TimeProvider.System.GetElapsedTime(startedAt) < timeout)
        {
            cancellation.ThrowIfCancellationRequested();
            foreach (var reply in Receive(s_retryInterval))
            {
                if (reply.Id == request.Id && reply.From is { } node)
                    replies[node] = reply;
            }
        }

        return [.. replies.Values.OrderBy(reply => reply.From, StringComparer.Ordinal)];
    }

    public void Dispose() => _corosync.Dispose();

    /// <summary>Null for a message that only a later version of dcp understands.</summary>
    private static SyncMessage? Decode(GroupEvent.Message message)
    {
        try
        {
            return JsonSerializer.Deserialize(message.Bytes, SyncJson.Default.SyncMessage);
        }
        catch (JsonException)
        {
            return null;
        }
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
