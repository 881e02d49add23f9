using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Session;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>
/// Writes the state of dcp as one JSON object on one line, for the page. Most values are columns of the console's
/// tables. Any thread.
/// </summary>
internal sealed class StatusWriter(IPoolerControl control, SqlVisibility sql, TimeProvider clock)
{
    // The keys of pools and targets were released in another order than the console's columns.
    private static readonly Table<PoolRow> s_pool = PoolsShow.Table.PickForJson(
        "database user pool_mode pool_size cl_active cl_waiting maxWaitMs followers_served followers_wasted"
    );

    private static readonly Table<PoolRow> s_poolServers = PoolsShow.Table.PickForJson(
        "sv_active sv_idle sv_used sv_tested sv_login sv_being_canceled"
    );

    private static readonly Table<TargetRow> s_target = TargetsShow.Table.PickForJson(
        "kind owner name address status up admin weight backup connections max_connections maxconn total_connections "
            + "bytes_in bytes_out connect_errors lastError role timeline lagSeconds late check downs check_failures "
            + "since downSeconds rate round_trip_ms"
    );

    private readonly ClusterPoller _clusterPoller = new(control.ClusterManager, control.Host.Log, clock);

    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        var host = control.Host;
        WriteProcess(json);
        json.WriteObjects("pools", Show.SortPools(host.Pools.All), WritePool);
        json.WriteObjects("databases", DatabaseRow.ReadAll(host.Registry), WriteDatabase);
        control.Diagnostics.MarkWatched();
        var problems = sql.ReadProblems();
        json.WriteStartArray("problems");
        foreach (var problem in problems)
            json.WriteStringValue(problem.Text);
        json.WriteEndArray();
        json.WriteObjects("diagnoses", problems, WriteProblem);
        json.WriteObjects("targets", TargetRow.ReadAll(control, clock), WriteTarget);
        json.WriteObjects("frontends", control.Frontends.All.Select(FrontendRow.From), FrontendsShow.Table.WriteJson);
        json.WriteObject("cluster", control.Cluster, WriteCluster);
        json.WriteObjects("closes", host.Log.CloseCounts.All, ClosesShow.Table.WriteJson);
        sql.WriteNotice(json);
        json.WriteObjects("applications", ApplicationRow.ReadAll(host), ApplicationsShow.Table.WriteJson);
        if (host.Traffic is { HasSkippedPools: true })
            json.WriteNumber("maxObservedPools", ObservedTraffic.MaxPools);
    }

    private void WriteProcess(Utf8JsonWriter json)
    {
        var host = control.Host;
        json.WriteString("version", control.Version);
        json.WriteString("host", Environment.MachineName);
        json.WriteString("transport", control.TransportName);
        json.WriteNumber("reactors", host.Reactors.Count);
        json.WriteNumber("now", clock.GetUtcNow().ToUnixTimeMilliseconds());
        json.WriteNumber("started", control.StartedAt.ToUnixTimeMilliseconds());
        json.WriteNumber("uptimeSeconds", (long)control.Host.Uptime.TotalSeconds);
        json.WriteNumber("cpuSeconds", Environment.CpuUsage.TotalTime.TotalSeconds);
        json.WriteNumber("memory", Environment.WorkingSet);
        json.WriteString(
            "state",
            control.IsShuttingDown ? "shutting down"
                : host.Pools.IsAllPaused ? "paused"
                : host.DrainingAddresses.IsEmpty ? "active"
                : "draining"
        );
        json.WriteNumber("clients", host.ClientCount);
        json.WriteNumber("maxClients", host.Settings.MaxClientConn);
        json.WriteStartObject("buckets");
        json.WriteNumber("first", LatencyBuckets.MinExponent);
        json.WriteNumber("perDoubling", LatencyBuckets.BucketsPerDoubling);
        json.WriteEndObject();
    }

    private void WriteDatabase(Utf8JsonWriter json, DatabaseRow row)
    {
        DatabasesShow.Table.WriteJson(json, row);
        var database = row.Database!;
        json.WriteBoolean("pausing", PauseProgress.IsPausing(control, database));
        var settings = control.Host.Registry.Config.GetSettings(database.Config);
        json.WriteBoolean("killCancels", settings.DefaultsChoice != DefaultsChoice.PgBouncer);
    }

    private static void WriteProblem(Utf8JsonWriter json, Problem problem)
    {
        ProblemsShow.Table.WriteJson(json, problem);
        if (problem.Owner is not null)
            json.WriteString("owner", problem.Owner);
        if (problem.Client is null)
            return;
        json.WriteObject("client", problem.Client, (json, client) =>
        {
            json.WriteNumber("id", client.Id);
            json.WriteString("application", client.Application);
            json.WriteString("address", client.Address);
            json.WriteString("process", ProcessKey.Value);
        });
    }

    private void WritePool(Utf8JsonWriter json, Pool pool)
    {
        var row = PoolRow.From(pool, clock);
        s_pool.WriteJson(json, row);
        json.WriteObject("servers", row, s_poolServers.WriteJson);
        StateCostsShow.Table.WriteJson(json, PoolTotals.From(pool));
        json.WriteStartObject("latency");
        foreach (var kind in Latencies.Kinds)
            WriteLatency(json, kind, pool.GetLatencies(kind));
        json.WriteEndObject();
    }

    /// <summary>Writes the non-empty buckets, as pairs of number and count.</summary>
    private static void WriteLatency(Utf8JsonWriter json, LatencyKind kind, LatencyStats stats)
    {
        // This key was released without the underscore that the console has.
        json.WriteStartArray(kind == LatencyKind.ServerLogin ? "serverlogin" : kind.ToLabel());
        for (var i = 0; i < stats.BucketCounts.Count; i++)
        {
            if (stats.BucketCounts[i] == 0)
                continue;
            json.WriteNumberValue(i);
            json.WriteNumberValue(stats.BucketCounts[i]);
        }

        json.WriteEndArray();
    }

    private static void WriteTarget(Utf8JsonWriter json, TargetRow target)
    {
        s_target.WriteJson(json, target);
        json.WriteObjects("history", target.Report?.History ?? [], (json, result) =>
        {
            json.WriteBoolean("ok", result.Passed);
            json.WriteString("text", TargetsShow.Describe(result));
            json.WriteNumber("ms", Math.Round(result.Duration.TotalMilliseconds, 1));
            json.WriteNumber("at", result.CompletedAt.ToUnixTimeMilliseconds());
        });
    }

    private void WriteCluster(Utf8JsonWriter json, IClusterControl cluster)
    {
        var managerState = _clusterPoller.GetLatest();
        json.WriteBooleanOrNull("quorum", cluster.HasQuorum);
        json.WriteObject("manager", managerState, (json, manager) =>
        {
            json.WriteString("coordinator", manager.Coordinator);
            json.WriteBoolean("quorum", manager.HasQuorum);
            json.WriteBoolean("fencing", manager.IsFencingEnabled);
            json.WriteBoolean("maintenance", manager.IsInMaintenance);
        });
        json.WriteObjects("nodes", cluster.Nodes, (json, node) =>
        {
            NodesShow.Table.WriteJson(json, node);
            var managedNode = managerState?.Nodes.FirstOrDefault(found => found.Name == node.Name);
            json.WriteString("managed", managedNode?.State);
            json.WriteBooleanOrNull("database", managedNode?.ReachesDatabase);
        });
        json.WriteObjects("addresses", managerState?.Addresses ?? [], (json, address) =>
        {
            json.WriteString("name", address.Name);
            json.WriteString("address", address.Address);
            json.WriteString("node", address.Node);
            json.WriteString("problem", address.Problem);
        });
        json.WriteObjects("budgets", cluster.Budgets, BudgetShow.Table.WriteJson);
    }
}
