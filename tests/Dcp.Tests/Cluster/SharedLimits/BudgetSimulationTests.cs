using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>
/// Random schedules: whatever happens in whatever order, the sum of what all nodes may open is never above the budget.
/// </summary>
[Trait("Category", "Long")]
public sealed class BudgetSimulationTests
{
    private const int TotalBudget = 40;

    [Theory]
    [InlineData(2, 0)]
    [InlineData(3, 100_000)]
    [InlineData(4, 200_000)]
    [InlineData(5, 300_000)]
    public void The_sum_is_never_above_the_budget(int nodeCount, int firstSeed)
    {
        for (var seed = firstSeed; seed < firstSeed + 1000; seed++)
            new Schedule(seed, nodeCount).Run();
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void A_stable_group_hands_out_the_whole_budget(int nodeCount)
    {
        for (var seed = 0; seed < 60; seed++)
        {
            Schedule schedule = new(seed, nodeCount);
            schedule.Run();
            schedule.HealCluster();
            schedule.SetDemand(1, TotalBudget);
            for (var node = 2; node <= nodeCount; node++)
                schedule.SetDemand(node, 0);
            schedule.RunUntilQuiet();
            Assert.True(
                schedule.GetOpenCount(1) == TotalBudget - ((nodeCount - 1) * schedule.GuaranteedPerNode),
                $"seed {seed}: node 1 has {schedule.GetOpenCount(1)}"
            );

            for (var node = 1; node <= nodeCount; node++)
                schedule.SetDemand(node, TotalBudget);
            schedule.RunUntilQuiet();
            for (var node = 1; node <= nodeCount; node++)
                Assert.True(
                    schedule.GetOpenCount(node) >= TotalBudget / nodeCount - 1,
                    $"seed {seed}: node {node} has {schedule.GetOpenCount(node)}"
                );
        }
    }

    [Theory]
    [InlineData(2)]
    [InlineData(3)]
    [InlineData(5)]
    public void Online_restarts_keep_a_node_s_share_and_the_budget(int nodeCount)
    {
        for (var seed = 0; seed < 300; seed++)
            new Schedule(seed, nodeCount).Run(hasRestarts: true);
    }

    private sealed class Schedule
    {
        private readonly int _seed;
        private readonly int _nodeCount;
        private readonly Random _random;
        private readonly SimGroup _group;
        private readonly BudgetLimits _limits;
        private int _step;
        private int _lastRoll;

        internal Schedule(int seed, int nodeCount)
        {
            _seed = seed;
            _nodeCount = nodeCount;
            _random = new Random(seed);
            _group = new SimGroup(_random, nodeCount);
            _limits = new BudgetLimits(TotalBudget, TotalBudget / nodeCount / (1 + _random.Next(3)));
            for (var id = 1; id <= nodeCount; id++)
                StartNode(id);
        }

        internal int GuaranteedPerNode => _limits.Guaranteed;

        internal void Run(bool hasRestarts = false)
        {
            var steps = 200 + _random.Next(400);
            for (_step = 0; _step < steps; _step++)
            {
                RunRandomStep(_random.Next(100));
                if (hasRestarts && _random.Next(50) == 0 && PickNode(_ => true) is { } node)
                    RestartOnline(node);
                AssertInvariant();
            }
        }

        internal void HealCluster()
        {
            _group.Repartition(new int[_nodeCount + 1]);
            for (var id = 1; id <= _nodeCount; id++)
            {
                if (FindNode(id) is null)
                    StartNode(id);
            }
        }

        internal void SetDemand(int id, int demand) => FindNode(id)!.Demand = demand;

        internal int GetOpenCount(int id) => FindNode(id)!.OpenCount;

        /// <summary>Delivers all messages and lets the nodes settle, without further faults.</summary>
        internal void RunUntilQuiet()
        {
            for (var round = 0; round < 300; round++)
            {
                while (_group.TryDeliverOne()) { }
                foreach (var node in _group.Nodes)
                {
                    while (node.Inbox.Count > 0)
                    {
                        node.HandleNextEvent();
                        AssertInvariant();
                    }

                    node.Tick();
                    for (var i = 0; i < TotalBudget; i++)
                    {
                        node.ReleaseConnection();
                        node.OpenConnection();
                        AssertInvariant();
                    }
                }
            }
        }

        private void RunRandomStep(int roll)
        {
            _lastRoll = roll;
            switch (roll)
            {
                case < 30:
                    _group.TryDeliverOne();
                    break;
                case < 62:
                    if (PickNode(node => node.Inbox.Count > 0 && node.StalledUntilStep <= _step) is { } receiver)
                        DeliverInbox(receiver, 1 + _random.Next(12));
                    break;
                case < 80:
                    if (PickNode(_ => true) is { } busyNode)
                    {
                        for (var i = _random.Next(TotalBudget); i > 0; i--)
                            busyNode.OpenConnection();
                        for (var i = _random.Next(6); i > 0; i--)
                            busyNode.ReleaseConnection();
                    }

                    break;
                case < 89:
                    if (PickNode(_ => true) is not { } tickingNode)
                        break;
                    if (_random.Next(3) == 0)
                        tickingNode.Demand = _random.Next(TotalBudget + 10);
                    tickingNode.Tick();
                    break;
                case < 91:
                    // The worst moment for a partition: only the nodes on its own side receive a node's request, and
                    // the node itself learns of the change late.
                    if (PickNode(node => node.HasPendingRequest) is not { } requester)
                        break;
                    _group.Repartition([
                        .. Enumerable.Range(0, _nodeCount + 1).Select(id => id == requester.Id ? 1 : 0),
                    ]);
                    while (requester.Inbox.TryPeek(out var next) && next is GroupEvent.Message)
                        DeliverInbox(requester, 1);
                    requester.StalledUntilStep = _step + _random.Next(200);
                    break;
                case < 92:
                    _group.Repartition([.. Enumerable.Range(0, _nodeCount + 1).Select(_ => _random.Next(2))]);
                    if (PickNode(_ => _random.Next(2) == 0) is { } stalledNode)
                        stalledNode.StalledUntilStep = _step + _random.Next(200);
                    break;
                case < 93:
                    _group.Repartition(new int[_nodeCount + 1]);
                    break;
                case < 95:
                    // Killed: its connections go with it.
                    if (PickNode(_ => true) is { } killedNode)
                        _group.Remove(killedNode);
                    break;
                case < 97:
                    var id = 1 + _random.Next(_nodeCount);
                    if (FindNode(id) is null)
                        StartNode(id);
                    break;
                case < 98:
                    Fence();
                    break;
                case < 99:
                    // A graceful shutdown.
                    if (PickNode(_ => true) is { } departingNode)
                    {
                        departingNode.ShutDown();
                        while (departingNode.Outbox.Count > 0 && _random.Next(4) > 0)
                            _group.TryDeliverOne();
                        _group.Remove(departingNode);
                    }

                    break;
                default:
                    // The node's Corosync dies, but its connections stay open. It rejoins as a new member.
                    if (PickNode(_ => true) is { } isolatedNode)
                    {
                        _group.Remove(isolatedNode);
                        isolatedNode.LoseContact();
                        isolatedNode.Ledger.OnConnected(isolatedNode.Id);
                        _group.Add(isolatedNode);
                        isolatedNode.IsAlive = true;
                    }

                    break;
            }
        }

        private void DeliverInbox(SimNode node, int maxEvents)
        {
            for (; maxEvents > 0 && node.Inbox.Count > 0; maxEvents--)
            {
                node.HandleNextEvent();
                AssertInvariant();
            }
        }

        /// <summary>
        /// A quorate partition fences an unreachable host, and records it as off.
        /// </summary>
        private void Fence()
        {
            if (PickNode(node => node.Ledger.IsQuorate && node.Ledger.NodesInDoubt.Any()) is not { } fencer)
                return;
            var viewId = fencer.Ledger.ViewId;
            var targetId = fencer.Ledger.NodesInDoubt.ElementAt(_random.Next(fencer.Ledger.NodesInDoubt.Count()));
            if (_group.PartitionByHost[targetId] == _group.PartitionByHost[fencer.Id] && FindNode(targetId) is not null)
                return;
            if (FindNode(targetId) is { } victim)
                _group.Remove(victim);
            fencer.Ledger.OnNodeOff(targetId, viewId);
        }

        private void RestartOnline(SimNode node)
        {
            _group.Remove(node);
            var successor = node.CreateSuccessor(_nodeCount);
            Assert.True(successor.CurrentLimit >= node.AllowedCount, $"seed {_seed}: the share has shrunk");
            _group.Add(successor);
        }

        private void StartNode(int id) =>
            _group.Add(new SimNode(id, _nodeCount, _limits) { Demand = _random.Next(TotalBudget + 10) });

        private SimNode? FindNode(int id) => _group.Nodes.Find(node => node.Id == id);

        private SimNode? PickNode(Predicate<SimNode> predicate)
        {
            var candidates = _group.Nodes.FindAll(predicate);
            return candidates.Count == 0 ? null : candidates[_random.Next(candidates.Count)];
        }

        /// <summary>Runs after each event, millions of times: the message is made only for a failure.</summary>
        private void AssertInvariant()
        {
            var sum = 0;
            foreach (var node in _group.Nodes)
                sum += node.AllowedCount;
            if (sum <= TotalBudget)
                return;
            Assert.Fail(
                $"seed {_seed}, {_nodeCount} nodes, step {_step}, dice {_lastRoll}: {sum} of {TotalBudget}: {string.Join(", ", _group.Nodes.Select(node => $"{node.Id} limit {node.CurrentLimit} open {node.OpenCount}"))}"
            );
        }
    }
}
