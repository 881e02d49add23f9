using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>A dcp that opens and closes connections under the limit that the ledger sets.</summary>
internal sealed class SimNode : IBudgetGate
{
    internal const string BudgetName = "database app";

    private readonly BudgetLedger _ledger;

    internal SimNode(int id, int nodeCount, BudgetLimits limits)
    {
        Id = id;
        Limits = limits;
        CurrentLimit = limits.Guaranteed;
        _ledger = new BudgetLedger(nodeCount, message => Outbox.Enqueue(GroupCodec.Encode(message)));
        _ledger.OnConnected(id);
    }

    internal int Id { get; }

    internal int ProcessId { get; set; }

    internal bool IsAlive { get; set; } = true;

    internal BudgetLimits Limits { get; set; }

    internal int Demand { get; set; }

    /// <summary>Connections that are open.</summary>
    internal int OpenCount { get; private set; }

    internal int CurrentLimit { get; private set; }

    /// <summary>
    /// Until this step the node receives nothing, and continues to open the connections that it considers permitted.
    /// </summary>
    internal int StalledUntilStep { get; set; }

    /// <summary>True if the outbox holds a budget request.</summary>
    internal bool HasPendingRequest => Outbox.Any(bytes => GroupCodec.Decode(bytes, out _) is BudgetRequest);

    internal BudgetLedger Ledger => _ledger;

    internal Queue<byte[]> Outbox { get; } = [];

    internal Queue<GroupEvent> Inbox { get; } = [];

    /// <summary>The connections that it has, or may open without asking another node.</summary>
    internal int AllowedCount => Math.Max(OpenCount, CurrentLimit);

    public int SetLimit(int limit)
    {
        CurrentLimit = limit;
        return OpenCount;
    }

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
        _ledger.ReportLocalBudget(BudgetName, Limits, Demand, this);
        _ledger.Rebalance();
    }

    internal void OpenConnection()
    {
        if (OpenCount < CurrentLimit && OpenCount < Demand)
            OpenCount++;
    }

    /// <summary>A client returns a connection: it is kept if another client of this node needs it.</summary>
    internal void ReleaseConnection()
    {
        if (OpenCount > 0 && (OpenCount > CurrentLimit || OpenCount > Demand))
            OpenCount--;
    }

    /// <summary>Creates the process that takes over this one's connections and share in an online restart.</summary>
    internal SimNode CreateSuccessor(int nodeCount)
    {
        SimNode successor = new(Id, nodeCount, Limits) { Demand = Demand, OpenCount = OpenCount };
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
        OpenCount = 0;
        CurrentLimit = 0;
        _ledger.ReleaseAll();
    }
}
