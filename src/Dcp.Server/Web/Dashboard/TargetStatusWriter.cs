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
            from item in TargetSets.All(control)
            from member in item.TrySet.Members
            select (item.Kind, item.TrySet, member);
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
        json.WriteString("status", TargetsShow.Status(member));
        json.WriteBoolean("up", member.IsServing);
        json.WriteString("admin", member.EffectiveAdmin.ToLabel());
        json.WriteNumber("weight", Math.Round(member.GetEffectiveWeight(clock, clock.GetTimestamp()), 2));
        json.WriteBoolean("backup", member.Entry.Backup);
        json.WriteNumber("connections", member.ActiveCount);
        json.WriteNumber("peak", member.Peak);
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
        json.WriteNumber("failures", report?.Failures ?? 0);
        json.WriteNumber("sinceSeconds", (long)member.Uptime.TimeSinceChange.TotalSeconds);
        json.WriteNumber("downSeconds", (long)member.Uptime.Downtime.TotalSeconds);
        json.WriteNumber("rate", member.Rate.PerSecond);
        json.WriteObjects("history", report?.History ?? [], (json, result) =>
        {
            json.WriteBoolean("ok", result.Passed);
            json.WriteString("text", result.Info.Length > 0 ? $"{result.Code} {result.Info}" : result.Code);
            json.WriteNumber("ms", Math.Round(result.Duration.TotalMilliseconds, 1));
            json.WriteNumber("at", result.CompletedAt.ToUnixTimeMilliseconds());
        });
    }

    private static void WriteFrontend(Utf8JsonWriter json, Frontend running)
    {
        var frontend = running.Snapshot();
        json.WriteString("name", frontend.Config.Name);
        json.WriteString("bind", string.Join(", ", frontend.Config.Binds));
        json.WriteString("balance", ValueKinds.Balance.Format(frontend.Config.Balance));
        json.WriteNumber("sessions", frontend.Sessions);
        json.WriteNumber("peak", frontend.Peak);
        json.WriteNumber("max", frontend.Config.MaxConn);
        json.WriteNumber("waiting", frontend.Waiting);
        json.WriteNumber("total", frontend.Total);
        json.WriteNumber("received", frontend.BytesReceived);
        json.WriteNumber("sent", frontend.BytesSent);
        json.WriteNumber("denied", frontend.Denied);
        json.WriteNumber("errors", frontend.Failed);
        json.WriteNumber("retries", frontend.Retries);
        json.WriteNumber("rate", frontend.Counters.SessionRate.PerSecond);
        json.WriteNumber("downSeconds", (long)running.Targets.Uptime.Downtime.TotalSeconds);
        json.WriteNumber("up", frontend.Members.Count(member => member.IsUp));
        json.WriteNumber("targets", frontend.Members.Count);
    }
}
