using System.Security.Cryptography;
using System.Text.Unicode;
using Dcp.Server.Admin;
using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster;

/// <summary>
/// Sends console commands to all nodes. A node that leaves the cluster, or does not answer in time, counts as failed.
/// </summary>
internal sealed class CommandRelay(IPoolerControl control, IGroupLink link, NodeTable nodes, Action<GroupMessage> send)
{
    /// <summary>Additional time on top of the limit for a command on one node.</summary>
    private static readonly TimeSpan s_gracePeriod = TimeSpan.FromSeconds(5);

    private readonly Dictionary<long, PendingCommand> _pendingCommands = [];
    private IReadOnlyList<GroupMember> _members = [];

    private sealed class PendingCommand(IReadOnlyList<GroupMember> members)
    {
        internal Dictionary<GroupMember, (bool Ok, string Text)?> Results { get; } =
            members.ToDictionary(member => member, _ => ((bool, string)?)null);

        internal TaskCompletionSource Completion { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal void CompleteIfDone()
        {
            if (Results.Values.All(result => result is not null))
                Completion.TrySetResult();
        }
    }

    /// <summary>Runs a command on all configured nodes, and returns their answers in order. Any thread.</summary>
    internal async Task<IReadOnlyList<NodeResult>> RunAsync(string command)
    {
        var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        var pendingCommand = await link.InvokeAsync(() =>
            {
                PendingCommand request = new(_members);
                _pendingCommands[id] = request;
                send(new NodeCommandRequest(id, command));
                request.CompleteIfDone();
                return request;
            })
            .ConfigureAwait(false);
        try
        {
            await pendingCommand
                .Completion.Task.WaitAsync(NodeCommandRunner.Timeout + s_gracePeriod, control.Host.Reactors[0].Clock)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The results show which nodes have not responded.
        }

        return await link.InvokeAsync(() =>
            {
                _pendingCommands.Remove(id);
                return nodes.NodeIds.Select(node => GetResult(pendingCommand, node)).ToList();
            })
            .ConfigureAwait(false);
    }

    /// <summary>Sets the list of members. On the group's thread.</summary>
    internal void OnMembershipChanged(IReadOnlyList<GroupMember> members)
    {
        _members = members;
        foreach (var request in _pendingCommands.Values)
        {
            foreach (
                var departedMember in request
                    .Results.Where(result => result.Value is null && !members.Contains(result.Key))
                    .Select(result => result.Key)
                    .ToList()
            )
                request.Results[departedMember] = (false, "left the cluster before responding");
            request.CompleteIfDone();
        }
    }

    /// <summary>Handles a response. On the group's thread.</summary>
    internal void Receive(GroupMember sender, NodeCommandResponse response)
    {
        if (!_pendingCommands.TryGetValue(response.Id, out var request) || !request.Results.ContainsKey(sender))
            return;
        request.Results[sender] = (response.Ok, response.Text);
        request.CompleteIfDone();
    }

    /// <summary>Handles a command from any node, including this one. On the group's thread.</summary>
    internal void Receive(string sender, NodeCommandRequest request)
    {
        control.Host.Log.Note($"{request.Text} issued on {sender} for all nodes");
        _ = control.Host.Log.WatchAsync(RunLocalAsync(request), request.Text);
    }

    private async Task RunLocalAsync(NodeCommandRequest request)
    {
        // The new process may already have read this one's state, and would not learn of the command.
        var (ok, text) = control.IsHandingOver
            ? (false, "an online restart is under way; repeat the command")
            : await NodeCommandRunner.RunAsync(control, request.Text).ConfigureAwait(false);
        _ = Utf8.FromUtf16(text, new byte[GroupCodec.MaxResultLength], out var fittingLength, out _);
        link.Post(() => send(new NodeCommandResponse(request.Id, ok, text[..fittingLength])));
    }

    private NodeResult GetResult(PendingCommand request, int nodeId)
    {
        var name = nodes.GetName(nodeId);
        var entry = request.Results.FirstOrDefault(result => result.Key.NodeId == nodeId);
        if (entry.Key.NodeId != nodeId)
            return new NodeResult(name, false, "not reachable");
        return entry.Value is { } reply
            ? new NodeResult(name, reply.Ok, reply.Text)
            : new NodeResult(name, false, "timed out");
    }
}
