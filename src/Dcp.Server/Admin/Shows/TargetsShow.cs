using System.Globalization;
using Dcp.Server.Targets;

namespace Dcp.Server.Admin.Shows;

/// <summary>Every target address of frontends and databases, with its state, load and last checks.</summary>
internal sealed class TargetsShow()
    : Show(
        "TARGETS",
        "owner",
        "kind",
        "name",
        "address",
        "status",
        "admin",
        "weight:numeric",
        "backup:int4",
        "connections:int4",
        "max_connections:int4",
        "maxconn:int4",
        "total_connections:int8",
        "bytes_in:int8",
        "bytes_out:int8",
        "connect_errors:int8",
        "role",
        "locality",
        "check",
        "last_check",
        "history",
        "check_failures:int8",
        "downs:int8",
        "since:int8",
        "timeline:int4",
        "lag_ms:int8",
        "position",
        "late"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context)
    {
        var clock = context.Session.Reactor.Clock;
        return TargetSets
            .GetAll(context.Control)
            .SelectMany(item => item.Set.States.Select(target => Row(item.Kind, item.Set, target, clock)));
    }

    private static string?[] Row(string kind, TargetSet set, TargetState target, TimeProvider clock)
    {
        var report = target.Health?.Report;
        var (bytesReceived, bytesSent) = target.Traffic;
        return
        [
            set.Name,
            kind,
            target.Name,
            target.EndPoint?.ToString() ?? $"{target.Entry.Target} (not resolved)",
            FormatStatus(target),
            target.EffectiveAdminState.ToLabel(),
            target.GetEffectiveWeight(clock, clock.GetTimestamp()).ToString("0.##", CultureInfo.InvariantCulture),
            Cell.Format(target.Entry.IsBackup),
            Cell.Format(target.ConnectionCount),
            Cell.Format(target.PeakConnections),
            Cell.Format(target.MaxConn),
            Cell.Format(target.ChosenCount),
            Cell.Format(bytesReceived),
            Cell.Format(bytesSent),
            Cell.Format(target.ConnectErrors),
            target.Role?.Label,
            target.Locality?.Text,
            target.Entry.Check.IsEnabled ? target.Entry.Check.Method.ToString() : null,
            report?.LastResult is { } lastResult
                ? $"{lastResult.Code}{(lastResult.Info.Length > 0 ? $" {lastResult.Info}" : "")} in {(long)lastResult.Duration.TotalMilliseconds}ms"
                : null,
            report is null ? null : string.Concat(report.History.Select(result => result.Passed ? '+' : '-')),
            report is null ? null : Cell.Format(report.FailureCount),
            report is null ? null : Cell.Format(report.DownCount),
            Cell.Format((long)target.Uptime.TimeSinceChange.TotalSeconds),
            GetTimeline(target) is > 0 and var timeline ? Cell.Format((long)timeline) : null,
            target.Lag.Status.Lag is { } lag ? Cell.Format((long)lag.TotalMilliseconds) : null,
            target.Lag.Status.Position?.LsnText,
            target.Lag.Status.Reason,
        ];
    }

    private static uint? GetTimeline(TargetState target) =>
        target.Lag.Status.Position?.Timeline ?? target.HostInfo?.Timeline;

    /// <summary>
    /// The state as on HAProxy's page: UP, UP 1/3, DOWN, DOWN 1/2, DRAIN, MAINT, no check. A primary that was replaced
    /// by another one is DOWN.
    /// </summary>
    internal static string FormatStatus(TargetState target)
    {
        if (target.EffectiveAdminState == AdminState.Maint)
            return "MAINT";
        if (target.Successor is { } successor)
            return $"DOWN ({successor.Name} is the primary)";
        if (target.AgentReport?.IsUp == false)
            return "DOWN (agent)";
        if (target is { UnreachableReason: { } reason, IsHealthy: true })
            return $"DOWN ({reason})";
        var health = target.Health?.Report switch
        {
            null => "no check",
            { State: HealthState.Up } => "UP",
            { State: HealthState.Down } => "DOWN",
            { IsUp: true } report => $"UP {report.Streak}/{report.RequiredStreak}",
            { } report => $"DOWN {report.Streak}/{report.RequiredStreak}",
        };
        return target.EffectiveAdminState == AdminState.Drain ? $"DRAIN ({health})" : health;
    }
}
