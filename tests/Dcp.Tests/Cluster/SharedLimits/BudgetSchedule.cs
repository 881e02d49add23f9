using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>
/// A random history of a cluster with two budgets. After each event, it checks that the sum of what all nodes may open
/// is not above either budget.
/// </summary>
internal sealed class BudgetSchedule
{
    private const int FirstFaultRoll = 89;

    private static readonly (string Name, int Total)[] s_budgets = [("database app", 40), ("pool app/alice", 25)];

    private readonly int _seed;
    private readonly int _nodeCount;
    private readonly Random _random;
    private readonly SimGroup _group;
    private readonly BudgetLimits[] _limits;
    private int _step;
    private int _lastRoll;

    internal BudgetSchedule(int seed, int nodeCount)
    {
        _seed = seed;
        _nodeCount = nodeCount;
        _random = new Random(seed);
        _group = new SimGroup(_random, nodeCount);
        _limits = Array.ConvertAll(s_budgets, budget => new BudgetLimits(
            budget.Total,
            budget.Total / nodeCount / (1 + _random.Next(3))
        ));
        for (var id = 1; id <= nodeCount; id++)
            StartNode(id);
    }

    internal void Run(bool hasRestarts = false)
    {
        var steps = 200 + _random.Next(400);
        for (_step = 0; _step < steps; _step++)
        {
            RunRandomStep(_random.Next(100));
            if (hasRestarts && _random.Next(50) == 0 && PickNode(_ => true) is { } node)
                RestartOnline(node);
            if (_random.Next(100) == 0)
                ReplacePool();
            AssertInvariant();
        }
    }

    /// <summary>A new membership repairs all records, so only a time without one shows a share that was lost.</summary>
    internal void RunWithoutFaults()
    {
        foreach (var node in _group.Nodes)
            node.StalledUntilStep = 0;
        for (var i = 0; i < 300; i++)
        {
            RunRandomStep(_random.Next(FirstFaultRoll));
            if (_random.Next(4) == 0 && _group.Nodes.Exists(node => node.HasPendingRequest))
                ReplacePool();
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

    internal SimPool[] GetPools(int id) => FindNode(id)!.Pools;

    /// <summary>Delivers all messages and lets the nodes settle, without further faults.</summary>
    internal void RunUntilQuiet()
    {
        for (var quietRounds = 0; quietRounds < 3; quietRounds++)
        {
            Assert.True(_step++ < 2000, $"seed {_seed}: the nodes never stop sending messages");
            while (_group.TryDeliverOne())
                quietRounds = 0;
            foreach (var node in _group.Nodes)
            {
                DeliverInbox(node, int.MaxValue);
                node.Tick();
                AssertInvariant();
                foreach (var pool in node.Pools)
                {
                    pool.ReleaseConnections(int.MaxValue);
                    pool.OpenConnections(int.MaxValue);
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
                foreach (var pool in PickNode(_ => true)?.Pools ?? [])
                {
                    pool.OpenConnections(_random.Next(pool.Limits.Total));
                    pool.ReleaseConnections(_random.Next(6));
                }

                break;
            case < FirstFaultRoll:
                if (PickNode(_ => true) is not { } tickingNode)
                    break;
                foreach (var pool in tickingNode.Pools.Where(_ => _random.Next(3) == 0))
                    pool.Demand = _random.Next(pool.Limits.Total + 10);
                tickingNode.Tick();
                break;
            default:
                RunFault(roll);
                break;
        }
    }

    private void RunFault(int roll)
    {
        switch (roll)
        {
            case < 91:
                // The worst moment for a partition: only the nodes on its own side receive a node's request, and
                // the node itself learns of the change late.
                if (PickNode(node => node.HasPendingRequest) is not { } requester)
                    break;
                _group.Repartition([.. Enumerable.Range(0, _nodeCount + 1).Select(id => id == requester.Id ? 1 : 0)]);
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

    private void ReplacePool() =>
        (PickNode(node => node.HasPendingRequest) ?? PickNode(_ => true))?.ReplacePool(
            _random.Next(_limits.Length),
            isWithdrawn: _random.Next(2) == 0
        );

    private void RestartOnline(SimNode node)
    {
        _group.Remove(node);
        var successor = node.CreateSuccessor(_nodeCount);
        foreach (var (oldPool, newPool) in node.Pools.Zip(successor.Pools))
            Assert.True(newPool.CurrentLimit >= oldPool.AllowedCount, $"seed {_seed}: the share has shrunk");
        _group.Add(successor);
    }

    private void StartNode(int id) => _group.Add(new SimNode(id, _nodeCount, [.. _limits.Select(CreatePool)]));

    private SimPool CreatePool(BudgetLimits limits, int budget) =>
        new(s_budgets[budget].Name, limits) { Demand = _random.Next(limits.Total + 10) };

    private SimNode? FindNode(int id) => _group.Nodes.Find(node => node.Id == id);

    private SimNode? PickNode(Predicate<SimNode> predicate)
    {
        var candidates = _group.Nodes.FindAll(predicate);
        return candidates.Count == 0 ? null : candidates[_random.Next(candidates.Count)];
    }

    /// <summary>Runs after each event, millions of times: the message is made only for a failure.</summary>
    private void AssertInvariant()
    {
        for (var budget = 0; budget < _limits.Length; budget++)
        {
            var sum = 0;
            foreach (var node in _group.Nodes)
                sum += node.Pools[budget].AllowedCount;
            if (sum > _limits[budget].Total)
                Fail(budget, sum);
        }
    }

    private void Fail(int budget, int sum)
    {
        var nodes =
            from node in _group.Nodes
            let pool = node.Pools[budget]
            select $"{node.Id} limit {pool.CurrentLimit} open {pool.OpenCount}";
        Assert.Fail(
            $"seed {_seed}, {_nodeCount} nodes, step {_step}, dice {_lastRoll}: {sum} of {s_budgets[budget]}: "
                + string.Join(", ", nodes)
        );
    }
}
