using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>The check by which a primary tells that a pipelined read has written.</summary>
internal static class WriteCheck
{
    /// <summary>Fails if the transaction has an ID, which it gets with its first write. Else it divides NULL.</summary>
    internal const string Expression = "pg_catalog.int84div(pg_catalog.txid_current_if_assigned(),0)";

    /// <summary>A refusal behind a long response would come too late, so each login tries the check.</summary>
    internal static QueryPart LoginPart { get; } =
        new("guard of pipelined reads", "Waiting reads do not share a round trip.", $"SELECT {Expression}");

    /// <summary>
    /// The check would see every write to a table. One to a foreign table needs no ID. And a host on which the change
    /// detector is blind may not have PostgreSQL's own transactions.
    /// </summary>
    internal static bool IsReliableOn(ServerConnection server) =>
        !server.Detector.IsBlind
        && server.Pool.Database is { Schema.Effects.HasForeignTables: false, Refusals: var refusals }
        && refusals.Find(LoginPart, server.Pool.User.Name, server.Reactor.Now, server.Target) is null;
}
