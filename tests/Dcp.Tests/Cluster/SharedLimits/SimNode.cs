using Dcp.Server.Cluster;
using Dcp.Server.Cluster.Protocol;
using Dcp.Server.Cluster.SharedLimits;

namespace Dcp.Tests.Cluster.SharedLimits;

/// <summary>A dcp that opens and closes connections under the limit that the book sets.</summary>
internal sealed class SimNode : IBudgetGate
{
    internal const string Budget = "database app";

    private readonly BudgetLedger _book;

    internal SimNode(int id, int nodes, BudgetLimits terms)
    {
        Id = id;
        Terms = terms;
        Limit = terms.Guaranteed;
        _book = new BudgetLedger(nodes, message => Outbox.Enqueue(GroupCodec.Encode(message)));
        _book.OnConnected(id);
    }

    internal int Id { get; }

    internal int Process { get; set; }

    internal bool IsAlive { get; set; } = true;

    internal BudgetLimits Terms { get; set; }

    internal int Demand { get; set; }

    /// <summary>Connections that are open.</summary>
    internal int OpenCount { get; private set; }

    internal int Limit { get; private set; }

    /// <summary>
    /// Until this step the node receives nothing, and continues to open the connections that it considers permitted.
    /// </summary>
    internal int StalledUntil { get; set; }

    /// <summary>A request of its own waits to be sent.</summary>
    internal bool HasPendingRequest => Outbox.Any(bytes => GroupCodec.Decode(bytes, out _) is BudgetRequest);

    internal BudgetLedger Book => _book;

    internal Queue<byte[]> Outbox { get; } = [];

    internal Queue<GroupEvent> Inbox { get; } = [];

    /// <summary>The connections that it has, or may open without asking another node.</summary>
    internal int Allowed => Math.Max(OpenCount, Limit);

    public int SetLimit(int limit)
    {
        Limit = limit;
        return OpenCount;
    }

    internal void Handle()
    {
        switch (Inbox.Dequeue())
        {
            case GroupEvent.MembershipChange membership:
                _book.OnMembershipChanged(membership.Members);
                break;
            case GroupEvent.Quorum quorum:
                _book.SetQuorate(quorum.IsQuorate);
                break;
            case GroupEvent.Message message:
                var decoded = GroupCodec.Decode(message.Bytes, out var problem);
                Assert.True(decoded is not null, problem);
                _book.Receive(message.From.Node, decoded);
                break;
        }
    }

    internal void Tick()
    {
        _book.Report(Budget, Terms, Demand, this);
        _book.Rebalance();
    }

    internal void Open()
    {
        if (OpenCount < Limit && OpenCount < Demand)
            OpenCount++;
    }

    /// <summary>A client returns a connection: it is kept if another client of this node needs it.</summary>
    internal void ReleaseConnection()
    {
        if (OpenCount > 0 && (OpenCount > Limit || OpenCount > Demand))
            OpenCount--;
    }

    internal void LoseContact()
    {
        Inbox.Clear();
        Outbox.Clear();
        _book.OnDisconnected();
    }

    internal void End()
    {
        OpenCount = 0;
        Limit = 0;
        _book.ReleaseAll();
    }
}
