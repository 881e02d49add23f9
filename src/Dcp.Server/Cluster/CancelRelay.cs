using System.Collections.Concurrent;
using System.Security.Cryptography;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Session;

namespace Dcp.Server.Cluster;

/// <summary>
/// Handles cancel requests that reached the wrong node. It asks all nodes, and the one whose client has the key cancels
/// the query. Messages are handled on the group's thread, and the cancel runs on the client's reactor.
/// </summary>
internal sealed class CancelRelay(SessionHost host, IGroupLink link, Action<GroupMessage> send)
{
    /// <summary>Limit of pending requests from this node, so that random keys cannot flood the other nodes.</summary>
    private const int MaxPending = 32;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<long, PendingCancel> _pending = new();
    private HashSet<GroupMember> _otherMembers = [];

    private sealed class PendingCancel(HashSet<GroupMember> unanswered)
    {
        internal HashSet<GroupMember> Unanswered => unanswered;

        internal TaskCompletionSource<bool> Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Asks the other nodes. True if one has cancelled the query. Any thread; limited in time.</summary>
    internal async Task<bool> BroadcastAsync(int processId, byte[] secret)
    {
        if (_pending.Count >= MaxPending)
            return false;
        var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        var pendingCancel = await link.InvokeAsync(() =>
        {
            PendingCancel request = new([.. _otherMembers]);
            if (_otherMembers.Count == 0)
                return null;
            _pending[id] = request;
            send(new NodeCancelRequest(id, processId, secret));
            return request;
        });
        if (pendingCancel is null)
            return false;
        var timeout =
            host.Settings.CancelWaitTimeout is var wait && wait > TimeSpan.Zero && wait < s_timeout ? wait : s_timeout;
        try
        {
            return await pendingCancel.Done.Task.WaitAsync(timeout, host.Reactors[0].Clock);
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            _pending.TryRemove(id, out _);
        }
    }

    /// <summary>Sets the list of other members. On the group's thread.</summary>
    internal void OnMembershipChanged(IEnumerable<GroupMember> others)
    {
        _otherMembers = [.. others];
        foreach (var request in _pending.Values)
        {
            request.Unanswered.IntersectWith(_otherMembers);
            if (request.Unanswered.Count == 0)
                request.Done.TrySetResult(false);
        }
    }

    /// <summary>Handles a response. On the group's thread.</summary>
    internal void Receive(GroupMember from, NodeCancelResponse response)
    {
        if (!_pending.TryGetValue(response.Id, out var request) || !request.Unanswered.Remove(from))
            return;
        if (response.Result != NodeCancelResult.NotFound)
            request.Done.TrySetResult(response.Result == NodeCancelResult.Done);
        else if (request.Unanswered.Count == 0)
            request.Done.TrySetResult(false);
    }

    /// <summary>Handles another node's request. On the group's thread.</summary>
    internal void Receive(NodeCancelRequest request) =>
        _ = host.Log.WatchAsync(HandleRequestAsync(request), "cancel request");

    private async Task HandleRequestAsync(NodeCancelRequest request)
    {
        var confirmed = await CancelRequest
            .RunLocalAsync(host, request.ProcessId, request.Secret)
            .ConfigureAwait(false);
        var outcome = confirmed switch
        {
            null => NodeCancelResult.NotFound,
            true => NodeCancelResult.Done,
            false => NodeCancelResult.Failed,
        };
        link.Post(() => send(new NodeCancelResponse(request.Id, outcome)));
    }
}
