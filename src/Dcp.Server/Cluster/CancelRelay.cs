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
    private const int MaxPendingCancels = 32;

    private static readonly TimeSpan s_timeout = TimeSpan.FromSeconds(10);

    private readonly ConcurrentDictionary<long, PendingCancel> _pendingCancels = new();
    private HashSet<GroupMember> _otherMembers = [];

    private sealed class PendingCancel(HashSet<GroupMember> unansweredMembers)
    {
        internal HashSet<GroupMember> UnansweredMembers => unansweredMembers;

        internal TaskCompletionSource<bool> Completion { get; } =
            new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    /// <summary>Asks the other nodes. True if one has cancelled the query. Any thread; limited in time.</summary>
    internal async Task<bool> BroadcastAsync(int processId, byte[] secret)
    {
        if (_pendingCancels.Count >= MaxPendingCancels)
            return false;
        var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        var pendingCancel = await link.InvokeAsync(() =>
        {
            // A burst passes the first check before any of its requests is counted.
            if (_otherMembers.Count == 0 || _pendingCancels.Count >= MaxPendingCancels)
                return null;
            PendingCancel request = new([.. _otherMembers]);
            _pendingCancels[id] = request;
            send(new NodeCancelRequest(id, processId, secret));
            return request;
        });
        if (pendingCancel is null)
            return false;
        var timeout =
            host.Settings.CancelWaitTimeout is var cancelWaitTimeout
            && cancelWaitTimeout > TimeSpan.Zero
            && cancelWaitTimeout < s_timeout
                ? cancelWaitTimeout
                : s_timeout;
        try
        {
            return await pendingCancel.Completion.Task.WaitAsync(timeout, host.Reactors[0].Clock);
        }
        catch (TimeoutException)
        {
            return false;
        }
        finally
        {
            _pendingCancels.TryRemove(id, out _);
        }
    }

    /// <summary>Sets the list of other members. On the group's thread.</summary>
    internal void OnMembershipChanged(IEnumerable<GroupMember> others)
    {
        _otherMembers = [.. others];
        foreach (var request in _pendingCancels.Values)
        {
            request.UnansweredMembers.IntersectWith(_otherMembers);
            if (request.UnansweredMembers.Count == 0)
                request.Completion.TrySetResult(false);
        }
    }

    /// <summary>Handles a response. On the group's thread.</summary>
    internal void Receive(GroupMember sender, NodeCancelResponse response)
    {
        if (!_pendingCancels.TryGetValue(response.Id, out var request) || !request.UnansweredMembers.Remove(sender))
            return;
        if (response.Result != NodeCancelResult.NotFound)
            request.Completion.TrySetResult(response.Result == NodeCancelResult.Done);
        else if (request.UnansweredMembers.Count == 0)
            request.Completion.TrySetResult(false);
    }

    /// <summary>Handles another node's request. On the group's thread.</summary>
    internal void Receive(NodeCancelRequest request) =>
        _ = host.Log.WatchAsync(HandleRequestAsync(request), "cancel request");

    private async Task HandleRequestAsync(NodeCancelRequest request)
    {
        var isConfirmed = await CancelRequest
            .RunLocalAsync(host, request.ProcessId, request.Secret)
            .ConfigureAwait(false);

        // The other process does not confirm, so the sender must still wait for the remaining nodes.
        if (isConfirmed is null)
            _ = CancelRequest.TryForwardToTakeover(host, request.ProcessId, request.Secret);
        var outcome = isConfirmed switch
        {
            null => NodeCancelResult.NotFound,
            true => NodeCancelResult.Done,
            false => NodeCancelResult.Failed,
        };
        link.Post(() => send(new NodeCancelResponse(request.Id, outcome)));
    }
}
