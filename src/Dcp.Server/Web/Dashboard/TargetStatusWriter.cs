using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Config.Schema;
using Dcp.Server.Frontends;
using Dcp.Server.Targets;

namespace Dcp.Server.Web.Dashboard;

/// <summary>Writes the page's data about frontends and targets. Any thread.</summary>
internal sealed class TargetStatusWriter(IPoolerControl control, TimeProvider clock)
{
    internal void Write(Utf8JsonWriter json)
    {
        var targets =
            from item in TargetSets.GetAll(control)
            from member in item.Set.States
            select (item.Kind, item.Set, member);
        json.WriteObjects("targets", targets, WriteTarget);
        json.WriteObjects("frontends", control.Frontends.All, WriteFrontend);
    }

    private void WriteTarget(Utf8JsonWriter json, (string Kind, TargetSet Set, TargetState Member) target)
    {
        var (kind, set, member) = target;
        var report = member.Health?.Report;
        var (received, sent) = member.Traffic;
        json.WriteString("kind", kind);
        json.WriteString("owner", set.Name);
        json.WriteString("name", member.Name);
        json.WriteString("address", member.EndPoint?.ToString());
        json.WriteString("status", TargetsShow.FormatStatus(member));
        json.WriteBoolean("up", member.IsServing);
        json.WriteString("admin", member.EffectiveAdminState.ToLabel());
        json.WriteNumber("weight", Math.Round(member.GetEffectiveWeight(clock, clock.GetTimestamp()), 2));
        json.WriteBoolean("backup", member.Entry.IsBackup);
        json.WriteNumber("connections", member.ConnectionCount);
        json.WriteNumber("peak", member.PeakConnections);
        json.WriteNumber("max", member.MaxConn);
        json.WriteNumber("total", member.ChosenCount);
        json.WriteNumber("received", received);
        json.WriteNumber("sent", sent);
        json.WriteNumber("errors", member.ConnectErrors);
        json.WriteString("lastError", member.LastError);
        json.WriteString("role", member.Role?.Label);
        json.WriteNumber("timeline", member.HostInfo?.Timeline ?? 0);
        if (member.Lag.Status.Lag is { } lag)
            json.WriteNumber("lagSeconds", Math.Round(lag.TotalSeconds, 3));
        json.WriteString("late", member.Lag.Status.Reason);
        json.WriteString("check", member.Entry.Check.IsEnabled ? member.Entry.Check.Method.ToString() : null);
        json.WriteNumber("downs", report?.DownCount ?? 0);
        json.WriteNumber("failures", report?.FailureCount ?? 0);
        json.WriteNumber("sinceSeconds", (long)member.Uptime.TimeSinceChange.TotalSeconds);
        json.WriteNumber("downSeconds", (long)member.Uptime.Downtime.TotalSeconds);
        json.WriteNumber("rate", member.ConnectionRate.PerSecond);
        json.WriteObjects("history", report?.History ?? [], (json, result) =>
        {
            json.WriteBoolean("ok", result.Passed);
            json.WriteString("text", result.Info.Length > 0 ? $"{result.Code} {result.Info}" : result.Code);
            json.WriteNumber("ms", Math.Round(result.Duration.TotalMilliseconds, 1));
            json.WriteNumber("at", result.CompletedAt.ToUnixTimeMilliseconds());
        });
    }

    private static void WriteFrontend(Utf8JsonWriter json, Frontend liveFrontend)
    {
        var snapshot = liveFrontend.Snapshot();
        json.WriteString("name", snapshot.Config.Name);
        json.WriteString("bind", string.Join(", ", snapshot.Config.Binds));
        json.WriteString("balance", ValueKinds.Balance.Format(snapshot.Config.Balance));
        json.WriteNumber("sessions", snapshot.ClientCount);
        json.WriteNumber("peak", snapshot.PeakSessions);
        json.WriteNumber("max", snapshot.Config.MaxConn);
        json.WriteNumber("waiting", snapshot.WaitingCount);
        json.WriteNumber("total", snapshot.TotalConnections);
        json.WriteNumber("received", snapshot.BytesReceived);
        json.WriteNumber("sent", snapshot.BytesSent);
        json.WriteNumber("denied", snapshot.DeniedCount);
        json.WriteNumber("errors", snapshot.FailedCount);
        json.WriteNumber("retries", snapshot.Retries);
        json.WriteNumber("rate", snapshot.Counters.SessionRate.PerSecond);
        json.WriteNumber("downSeconds", (long)liveFrontend.Targets.Uptime.Downtime.TotalSeconds);
        json.WriteNumber("up", snapshot.Targets.Count(member => member.IsUp));
        json.WriteNumber("targets", snapshot.Targets.Count);
    }
}
