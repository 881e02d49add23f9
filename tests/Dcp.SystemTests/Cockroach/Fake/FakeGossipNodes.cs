using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>The content of <c>crdb_internal.gossip_nodes</c>, as a table of a PostgreSQL database.</summary>
internal static class FakeGossipNodes
{
    internal static async Task PublishAsync(PostgresServer postgres, string database, FakeCluster cluster)
    {
        await using var connection = await postgres.ConnectAsync(database, Users.Admin);
        var rows = string.Join(
            ", ",
            cluster.Nodes.Select(node =>
                $"({node.Id}, '{node.Address}:{cluster.Port}', '{node.Locality}', {(node.Phase != FakeNodePhase.Down ? "true" : "false")})"
            )
        );
        await connection.ExecuteAsync(
            $"""
            create schema if not exists crdb_internal;
            grant usage on schema crdb_internal to public;
            create table if not exists crdb_internal.gossip_nodes (node_id int, sql_address text, locality text, is_live bool);
            grant select on crdb_internal.gossip_nodes to public;
            begin;
            delete from crdb_internal.gossip_nodes;
            insert into crdb_internal.gossip_nodes values {rows};
            commit;
            """
        );
    }
}
