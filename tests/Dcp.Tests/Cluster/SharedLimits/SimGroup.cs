using Dcp.Server.Cluster;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>
/// Corosync's process group in its worst permitted behavior. All members of a partition deliver the same messages in
/// the same order, but each at its own speed. When the membership changes, nodes that stay together have delivered the
/// same messages, but others may not have, and unsent messages are sent in the next membership. The seed determines
/// everything.
/// </summary>
internal sealed class SimGroup(Random random, int hostCount)
{
    private sealed class NetworkPartition
    {
        internal List<SimNode> Members { get; } = [];
    }

    private NetworkPartition[] _partitions = [];
    private int _nextProcessId = 100;

    internal List<SimNode> Nodes { get; } = [];

    /// <summary>The network's partitions: a number for each host, equal for hosts that can communicate.</summary>
    internal int[] PartitionByHost { get; private set; } = new int[hostCount + 1];

    internal void Add(SimNode node)
    {
        node.ProcessId = _nextProcessId++;
        Nodes.Add(node);
        Repartition(PartitionByHost);
    }

    internal void Remove(SimNode node)
    {
        node.IsAlive = false;
        Nodes.Remove(node);
        Repartition(PartitionByHost);
    }

    /// <summary>Delivers one random member's next message to its whole partition.</summary>
    internal bool TryDeliverOne()
    {
        var senders = Nodes.Where(node => node.Outbox.Count > 0).ToList();
        if (senders.Count == 0)
            return false;
        Deliver(senders[random.Next(senders.Count)]);
        return true;
    }

    /// <summary>Changes the partitions, and queues membership events at the affected nodes.</summary>
    internal void Repartition(int[] partitionByHost)
    {
        PartitionByHost = partitionByHost;
        var newPartitions = Nodes
            .GroupBy(node => partitionByHost[node.Id])
            .Select(group =>
            {
                NetworkPartition partition = new();
                partition.Members.AddRange(group);
                return partition;
            })
            .ToArray();
        foreach (var partition in newPartitions)
        {
            var oldPartitions = _partitions.Where(other => other.Members.Exists(partition.Members.Contains)).ToList();
            if (
                oldPartitions.Count == 1
                && oldPartitions[0].Members.Count == partition.Members.Count
                && oldPartitions[0].Members.TrueForAll(partition.Members.Contains)
            )
                continue;

            // Some messages that are still being sent are delivered in the old membership, among the nodes that stay
            // together.
            foreach (var oldPartition in oldPartitions)
            {
                var survivors = oldPartition.Members.Where(partition.Members.Contains).ToList();
                for (var lateMessages = random.Next(4); lateMessages > 0; lateMessages--)
                {
                    var senders = survivors.Where(node => node.Outbox.Count > 0).ToList();
                    if (senders.Count == 0)
                        break;
                    var sender = senders[random.Next(senders.Count)];
                    var message = sender.Outbox.Dequeue();
                    foreach (var node in survivors)
                        node.Inbox.Enqueue(
                            new GroupEvent.Message(new GroupMember(sender.Id, sender.ProcessId), message)
                        );
                }
            }

            GroupMember[] members = [.. partition.Members.Select(node => new GroupMember(node.Id, node.ProcessId))];
            foreach (var node in partition.Members)
            {
                // Quorum events are not ordered relative to membership changes.
                if (random.Next(2) == 0)
                    node.Inbox.Enqueue(new GroupEvent.MembershipChange(members));
                node.Inbox.Enqueue(new GroupEvent.Quorum(HasQuorum(node, partitionByHost)));
                if (
                    node.Inbox.All(groupEvent =>
                        groupEvent is not GroupEvent.MembershipChange change || change.Members != members
                    )
                )
                    node.Inbox.Enqueue(new GroupEvent.MembershipChange(members));
            }
        }

        _partitions = newPartitions;
    }

    /// <summary>Counts hosts, whether or not their dcp runs. With two hosts, two_node always grants quorum.</summary>
    private bool HasQuorum(SimNode node, int[] partitionByHost)
    {
        var hostsInPartition = Enumerable
            .Range(1, hostCount)
            .Count(host => partitionByHost[host] == partitionByHost[node.Id]);
        return hostCount == 2 || 2 * hostsInPartition > hostCount;
    }

    private void Deliver(SimNode sender)
    {
        var partition = _partitions.First(candidate => candidate.Members.Contains(sender));
        var message = sender.Outbox.Dequeue();
        foreach (var node in partition.Members)
            node.Inbox.Enqueue(new GroupEvent.Message(new GroupMember(sender.Id, sender.ProcessId), message));
    }
}
