using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>A dcp whose pools open and close connections under the limits that its ledger sets.</summary>
internal sealed class SimNode
{
    private readonly BudgetLedger _ledger;

    /// <param name="pools">One for each budget.</param>
    internal SimNode(int id, int nodeCount, SimPool[] pools)
    {
        Id = id;
        Pools = pools;
        _ledger = new BudgetLedger(nodeCount, message => Outbox.Enqueue(GroupCodec.Encode(message)));
        _ledger.OnConnected(id);
    }

    internal int Id { get; }

    internal int ProcessId { get; set; }

    internal bool IsAlive { get; set; } = true;

    internal SimPool[] Pools { get; }

    /// <summary>
    /// Until this step the node receives nothing, and continues to open the connections that it considers permitted.
    /// </summary>
    internal int StalledUntilStep { get; set; }

    /// <summary>True if the outbox holds a budget request.</summary>
    internal bool HasPendingRequest => Outbox.Any(bytes => GroupCodec.Decode(bytes, out _) is BudgetRequest);

    internal BudgetLedger Ledger => _ledger;

    internal Queue<byte[]> Outbox { get; } = [];

    internal Queue<GroupEvent> Inbox { get; } = [];

    internal void HandleNextEvent()
    {
        switch (Inbox.Dequeue())
        {
            case GroupEvent.MembershipChange membership:
                _ledger.OnMembershipChanged(membership.Members);
                break;
            case GroupEvent.Quorum quorum:
                _ledger.SetQuorate(quorum.IsQuorate);
                break;
            case GroupEvent.Message message:
                var decoded = GroupCodec.Decode(message.Bytes, out var problem);
                Assert.True(decoded is not null, problem);
                _ledger.Receive(message.From.NodeId, decoded);
                break;
        }
    }

    internal void Tick()
    {
        foreach (var pool in Pools)
            _ledger.ReportLocalBudget(pool.BudgetName, pool.Limits, pool.Demand, pool);
        _ledger.Rebalance();
    }

    /// <summary>Closes a pool's connections, and creates another pool with its name.</summary>
    /// <param name="isWithdrawn">The ledger learns of the removal before the new pool exists.</param>
    internal void ReplacePool(int budget, bool isWithdrawn)
    {
        var old = Pools[budget];
        old.OpenCount = 0;
        if (isWithdrawn)
            _ledger.Withdraw(old.BudgetName);
        Pools[budget] = new SimPool(old.BudgetName, old.Limits) { Demand = old.Demand };
    }

    /// <summary>Creates the process that takes over this one's connections and share in an online restart.</summary>
    internal SimNode CreateSuccessor(int nodeCount)
    {
        SimNode successor = new(Id, nodeCount, Array.ConvertAll(Pools, pool => pool.CreateSuccessor()));
        successor._ledger.Inherit(_ledger.GetLocalShares());
        successor.Tick();
        return successor;
    }

    internal void LoseContact()
    {
        Inbox.Clear();
        Outbox.Clear();
        _ledger.OnDisconnected();
    }

    internal void ShutDown()
    {
        foreach (var pool in Pools)
        {
            pool.OpenCount = 0;
            pool.SetLimit(0);
        }

        _ledger.ReleaseAll();
    }
}
