using System.Text.Json;
using Dcp.Server.Admin;

namespace Dcp.Server.Web.Dashboard;

/// <summary>Writes the page's data about the other nodes; null without [cluster]. Any thread.</summary>
internal sealed class ClusterStatusWriter(ClusterPoller poller)
{
    internal void Write(Utf8JsonWriter json, IClusterControl? cluster)
    {
        if (cluster is null)
        {
            json.WriteNull("cluster");
            return;
        }

        var managerState = poller.GetLatest();
        json.WriteStartObject("cluster");
        if (cluster.HasQuorum is { } quorum)
            json.WriteBoolean("quorum", quorum);
        else
            json.WriteNull("quorum");
        WriteManager(json, managerState);
        json.WriteObjects("nodes", cluster.Nodes, (json, node) =>
            WriteNode(json, node, managerState?.Nodes.FirstOrDefault(found => found.Name == node.Name))
        );
        json.WriteObjects("addresses", managerState?.Addresses ?? [], (json, address) =>
        {
            json.WriteString("name", address.Name);
            json.WriteString("address", address.Address);
            json.WriteString("node", address.Node);
            json.WriteString("problem", address.Problem);
        });
        json.WriteObjects("budgets", cluster.Budgets, WriteBudget);
        json.WriteEndObject();
    }

    private static void WriteManager(Utf8JsonWriter json, ClusterManagerState? managerState)
    {
        if (managerState is null)
        {
            json.WriteNull("manager");
            return;
        }

        json.WriteStartObject("manager");
        json.WriteString("coordinator", managerState.Coordinator);
        json.WriteBoolean("quorum", managerState.HasQuorum);
        json.WriteBoolean("fencing", managerState.IsFencingEnabled);
        json.WriteBoolean("maintenance", managerState.IsInMaintenance);
        json.WriteEndObject();
    }

    private static void WriteNode(Utf8JsonWriter json, NodeStatus node, ManagedNode? managedNode)
    {
        json.WriteString("name", node.Name);
        json.WriteNumber("id", node.Id);
        json.WriteString("state", node.State);
        json.WriteString("version", node.Version);
        json.WriteString("detail", node.Detail);
        json.WriteString("managed", managedNode?.State);
        if (managedNode?.ReachesDatabase is { } reachesDatabase)
            json.WriteBoolean("database", reachesDatabase);
        else
            json.WriteNull("database");
    }

    private static void WriteBudget(Utf8JsonWriter json, BudgetStatus budget)
    {
        json.WriteString("budget", budget.Budget);
        json.WriteString("node", budget.Node);
        json.WriteNumber("total", budget.Total);
        json.WriteNumber("guaranteed", budget.Guaranteed);
        json.WriteNumber("limit", budget.Guaranteed + budget.ExtraShare);
        if (budget.Used is { } used)
            json.WriteNumber("used", used);
        else
            json.WriteNull("used");
        json.WriteString("state", budget.State);
    }
}
