using System.Text.Json;
using Dcp.Server.Admin;
using Dcp.Server.Admin.Shows;
using Dcp.Server.Config.Table;
using Dcp.Server.Frontends;
using Dcp.Server.Targets;

namespace Dcp.Server.Web.Live;

/// <summary>Writes the page's data about frontends and targets. Any thread.</summary>
internal sealed class TargetStatusWriter(IPoolerControl control, TimeProvider clock)
{
    internal void Write(Utf8JsonWriter json)
    {
        var targets =
            from item in TargetSets.All(control)
            from member in item.Set.Members
            select (item.Kind, item.Set, member);
        json.WriteObjects("targets", targets, WriteTarget);
        json.WriteObjects("frontends", control.Frontends.All, WriteFrontend);
    }

    private void WriteTarget(Utf8JsonWriter json, (string Kind, TargetSet Set, Member Member) target)
    {
        var (kind, set, member) = target;
        var report = member.Machine?.Report;
        var (received, sent) = member.Traffic;
        json.WriteString("kind", kind);
        json.WriteString("owner", set.Name);
        json.WriteString("name", member.Name);
        json.WriteString("address", member.EndPoint?.ToString());
        json.WriteString("status", TargetsShow.Status(member));
        json.WriteBoolean("up", member.IsUp);
        json.WriteString("admin", member.Wanted.ToLabel());
        json.WriteNumber("weight", Math.Round(member.Weight(clock, clock.GetTimestamp()), 2));
        json.WriteBoolean("backup", member.Entry.Backup);
        json.WriteNumber("connections", member.Active);
        json.WriteNumber("peak", member.Peak);
        json.WriteNumber("max", member.MaxConn);
        json.WriteNumber("total", member.Chosen);
        json.WriteNumber("received", received);
        json.WriteNumber("sent", sent);
        json.WriteNumber("errors", member.ConnectErrors);
        json.WriteString("lastError", member.LastError);
        json.WriteString("role", member.Role?.Word);
        json.WriteNumber("timeline", member.Facts?.Timeline ?? 0);
        if (member.Freshness.Verdict.Lag is { } lag)
            json.WriteNumber("lagSeconds", Math.Round(lag.TotalSeconds, 3));
        json.WriteString("late", member.Freshness.Verdict.Why);
        json.WriteString("check", member.Entry.Check.IsOn ? member.Entry.Check.Method.ToString() : null);
        json.WriteNumber("downs", report?.Downs ?? 0);
        json.WriteNumber("failures", report?.Failures ?? 0);
        json.WriteNumber("sinceSeconds", (long)member.Uptime.SinceChange.TotalSeconds);
        json.WriteNumber("downSeconds", (long)member.Uptime.Down.TotalSeconds);
        json.WriteNumber("rate", member.Rate.PerSecond);
        json.WriteObjects("history", report?.History ?? [], (json, result) =>
        {
            json.WriteBoolean("ok", result.Passed);
            json.WriteString("text", result.Info.Length > 0 ? $"{result.Code} {result.Info}" : result.Code);
            json.WriteNumber("ms", Math.Round(result.Took.TotalMilliseconds, 1));
            json.WriteNumber("at", result.At.ToUnixTimeMilliseconds());
        });
    }

    private static void WriteFrontend(Utf8JsonWriter json, Frontend running)
    {
        var frontend = running.Snapshot();
        json.WriteString("name", frontend.Config.Name);
        json.WriteString("bind", string.Join(", ", frontend.Config.Binds));
        json.WriteString("balance", Kinds.Balance.Format(frontend.Config.Balance));
        json.WriteNumber("sessions", frontend.Sessions);
        json.WriteNumber("peak", frontend.Peak);
        json.WriteNumber("max", frontend.Config.MaxConn);
        json.WriteNumber("waiting", frontend.Waiting);
        json.WriteNumber("total", frontend.Total);
        json.WriteNumber("received", frontend.Received);
        json.WriteNumber("sent", frontend.Sent);
        json.WriteNumber("denied", frontend.Denied);
        json.WriteNumber("errors", frontend.Failed);
        json.WriteNumber("retries", frontend.Retries);
        json.WriteNumber("rate", frontend.Counters.SessionRate.PerSecond);
        json.WriteNumber("downSeconds", (long)running.Targets.Uptime.Down.TotalSeconds);
        json.WriteNumber("up", frontend.Members.Count(member => member.IsUp));
        json.WriteNumber("targets", frontend.Members.Count);
    }
}
