using System.Security.Cryptography;
using Dcp.Server.Admin;
using Dcp.Server.Cluster.Protocol;

namespace Dcp.Server.Cluster;

/// <summary>
/// Sends console commands to all nodes. A node that leaves the cluster, or does not answer in time, counts as failed.
/// </summary>
internal sealed class CommandRelay(IPoolerControl control, IGroupLink link, NodeTable nodes, Action<GroupMessage> send)
{
    /// <summary>Additional time on top of the limit for a command on one node.</summary>
    private static readonly TimeSpan s_grace = TimeSpan.FromSeconds(5);

    private readonly Dictionary<long, Given> _given = [];
    private IReadOnlyList<GroupMember> _members = [];

    private sealed class Given(IReadOnlyList<GroupMember> members)
    {
        internal Dictionary<GroupMember, (bool Ok, string Text)?> Answers { get; } =
            members.ToDictionary(member => member, _ => ((bool, string)?)null);

        internal TaskCompletionSource Done { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        internal void Look()
        {
            if (Answers.Values.All(answer => answer is not null))
                Done.TrySetResult();
        }
    }

    /// <summary>Runs a command on all configured nodes, and returns their answers in order. Any thread.</summary>
    internal async Task<IReadOnlyList<NodeAnswer>> RunAsync(string command)
    {
        var id = BitConverter.ToInt64(RandomNumberGenerator.GetBytes(sizeof(long)));
        var begun = await link.AskAsync(() =>
            {
                Given given = new(_members);
                _given[id] = given;
                send(new CommandGiven(id, command));
                given.Look();
                return given;
            })
            .ConfigureAwait(false);
        try
        {
            await begun
                .Done.Task.WaitAsync(NodeRun.Limit + s_grace, control.Host.Reactors[0].Clock)
                .ConfigureAwait(false);
        }
        catch (TimeoutException)
        {
            // The answers show which nodes are missing.
        }

        return await link.AskAsync(() =>
            {
                _given.Remove(id);
                return nodes.Numbers.Select(node => AnswerOf(begun, node)).ToList();
            })
            .ConfigureAwait(false);
    }

    /// <summary>Sets the list of members. On the group's thread.</summary>
    internal void Configure(IReadOnlyList<GroupMember> members)
    {
        _members = members;
        foreach (var given in _given.Values)
        {
            foreach (
                var gone in given
                    .Answers.Where(answer => answer.Value is null && !members.Contains(answer.Key))
                    .Select(answer => answer.Key)
                    .ToList()
            )
                given.Answers[gone] = (false, "left the cluster before responding");
            given.Look();
        }
    }

    /// <summary>Handles an answer. On the group's thread.</summary>
    internal void Receive(GroupMember from, CommandDone done)
    {
        if (!_given.TryGetValue(done.Id, out var given) || !given.Answers.ContainsKey(from))
            return;
        given.Answers[from] = (done.Ok, done.Text);
        given.Look();
    }

    /// <summary>Handles a command from any node, including this one. On the group's thread.</summary>
    internal void Receive(string from, CommandGiven given)
    {
        control.Host.Log.Note($"{given.Text} issued on {from} for all nodes");
        _ = control.Host.Log.WatchAsync(RunHereAsync(given), given.Text);
    }

    private async Task RunHereAsync(CommandGiven given)
    {
        var (ok, text) = await NodeRun.RunAsync(control, given.Text).ConfigureAwait(false);
        if (text.Length > GroupCodec.LongestAnswer / 4)
            text = text[..(GroupCodec.LongestAnswer / 4)];
        link.Post(() => send(new CommandDone(given.Id, ok, text)));
    }

    private NodeAnswer AnswerOf(Given given, int node)
    {
        var name = nodes.NameOf(node);
        var found = given.Answers.FirstOrDefault(answer => answer.Key.Node == node);
        if (found.Key.Node != node)
            return new NodeAnswer(name, false, "not reachable");
        return found.Value is { } said
            ? new NodeAnswer(name, said.Ok, said.Text)
            : new NodeAnswer(name, false, "timed out");
    }
}
