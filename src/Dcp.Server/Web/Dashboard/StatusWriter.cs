using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Config.Schema;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Web.Dashboard;

/// <summary>Writes the state of dcp as one JSON object on one line, for the page. Any thread.</summary>
internal sealed class StatusWriter(IPoolerControl control, TimeProvider clock)
{
    private readonly TargetStatusWriter _targetWriter = new(control, clock);
    private readonly ClusterStatusWriter _clusterWriter = new(
        new ClusterPoller(control.ClusterManager, control.Host.Log, clock)
    );

    internal byte[] Write() => JsonObjects.Write(Write);

    private void Write(Utf8JsonWriter json)
    {
        var host = control.Host;
        WriteProcess(json);
        var pools = host
            .Pools.All.OrderBy(pool => pool.Database.Name, StringComparer.Ordinal)
            .ThenBy(pool => pool.User.Name, StringComparer.Ordinal);
        json.WriteObjects("pools", pools, WritePool);
        var databases = host.Registry.Databases.OrderBy(database => database.Name, StringComparer.Ordinal);
        json.WriteObjects("databases", databases, WriteDatabase);
        control.Diagnostics.MarkWatched();
        Problem[] problems = [.. host.Log.Problems.All.Where(problem => problem.EndedAt is null)];
        json.WriteStartArray("problems");
        foreach (var problem in problems)
            json.WriteStringValue(problem.Text);
        json.WriteEndArray();
        json.WriteObjects("diagnoses", problems.Where(problem => problem.Advice is not null), WriteDiagnosis);
        _targetWriter.Write(json);
        _clusterWriter.Write(json, control.Cluster);
        json.WriteObjects("closes", host.Log.CloseCounts.All, WriteCloseCount);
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

    private void WritePool(Utf8JsonWriter json, Pool pool)
    {
        var snapshot = pool.Snapshot();
        var counters = Counters.Sum(pool.CountersByReactor);
        var maxWait = snapshot.OldestWaitSince is { } since ? clock.GetElapsedTime(since) : TimeSpan.Zero;
        json.WriteString("database", pool.Database.Name);
        json.WriteString("user", pool.User.Name);
        json.WriteString("mode", ValueKinds.PoolMode.Format(pool.Settings.PoolMode));
        json.WriteNumber("size", pool.Size);
        json.WriteNumber("active", Math.Max(0, pool.ClientCount - snapshot.WaitingCount));
        json.WriteNumber("waiting", snapshot.WaitingCount);
        json.WriteNumber("maxWaitMs", Math.Round(Math.Max(0, maxWait.TotalMilliseconds), 1));
        json.WriteStartObject("servers");
        json.WriteNumber("active", snapshot.ActiveCount);
        json.WriteNumber("idle", snapshot.IdleCount);
        json.WriteNumber("used", snapshot.NeedsCheckCount);
        json.WriteNumber("tested", snapshot.TestedCount);
        json.WriteNumber("login", snapshot.LoginCount);
        json.WriteNumber("canceled", snapshot.BeingCanceledCount);
        json.WriteEndObject();
        json.WriteNumber("transactions", counters.Transactions);
        json.WriteNumber("queries", counters.Queries);
        json.WriteNumber("received", counters.BytesReceived);
        json.WriteNumber("sent", counters.BytesSent);
        json.WriteNumber("questions", counters.StateProbes);
        json.WriteNumber("cleanings", counters.ServerResets);
        json.WriteNumber("restores", counters.SettingsRestores);
        json.WriteNumber("ownAnswers", counters.LocalResponses);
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

    private static void WriteDiagnosis(Utf8JsonWriter json, Problem problem)
    {
        json.WriteString("kind", problem.Kind.ToLabel());
        json.WriteString("subject", problem.Subject);
        json.WriteString("text", problem.Text);
        json.WriteString("advice", problem.Advice);
    }

    private static void WriteDatabase(Utf8JsonWriter json, Database database)
    {
        json.WriteString("name", database.Name);
        json.WriteBoolean("paused", database.IsPaused);
        json.WriteBoolean("disabled", database.IsDisabled);
    }

    private static void WriteCloseCount(Utf8JsonWriter json, (CloseSide Side, string Reason, long Count) close)
    {
        json.WriteString("side", close.Side.ToLabel());
        json.WriteString("reason", close.Reason);
        json.WriteNumber("count", close.Count);
    }
}
