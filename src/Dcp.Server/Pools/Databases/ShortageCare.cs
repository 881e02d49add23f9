using Dcp.Server.Config;
using Dcp.Server.Config.Table;
using Dcp.Server.Metrics;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Logs databases whose clients wait because no host has the required role: <c>app: no host is read-write, 30 clients
/// wait, 12 s</c>. Such a shortage begins with a waiting client, and ends when a host can be used. Called a few times a
/// second, by one thread.
/// </summary>
internal static class ShortageCare
{
    /// <summary>Shorter waits are normal, because the login of a new server takes time.</summary>
    private static readonly TimeSpan s_shortest = TimeSpan.FromSeconds(1);

    internal static void Run(PoolSet pools)
    {
        foreach (var database in pools.Catalog.Databases)
        {
            if (database.Targets is not { } targets)
                continue;
            if (FindMissing(targets.Members, database.Config.SessionAttrs) is { } missing)
                Missed(database, targets, missing, pools);
            else if (targets.ShortSince is { } since)
                End(database, targets, since, pools);
        }
    }

    /// <summary>The missing role; null if there is a host for new servers, or may be.</summary>
    /// <param name="attrs">The required role.</param>
    private static string? FindMissing(IReadOnlyList<Member> members, SessionAttrs attrs)
    {
        var (isUp, isLate) = (false, false);
        foreach (var member in members)
        {
            isLate |= member.IsLate && member.Role?.Satisfies(attrs) != false;
            if (!member.IsOpen)
                continue;
            if (member.Role?.Satisfies(attrs) != false)
                return null;
            isUp = true;
        }

        if (isLate)
            return "every standby is too far behind";
        var article = attrs is SessionAttrs.Primary or SessionAttrs.Standby ? "a " : "";
        return isUp ? $"no host is {article}{Kinds.SessionAttrs.Format(attrs)}" : "no host is up";
    }

    private static void Missed(Database database, TargetSet targets, string missing, PoolSet pools)
    {
        var clock = pools.Reactors[0].Clock;
        var (waiting, first) = (0, long.MaxValue);
        foreach (var pool in database.Pools.All)
        {
            var (count, since) = pool.UnderLock(static state => (state.Waiting, state.OldestWait));
            waiting += count;
            first = Math.Min(first, since ?? long.MaxValue);
        }

        if (targets.ShortSince is null && (waiting == 0 || clock.GetElapsedTime(first) < s_shortest))
            return;
        var isNew = targets.ShortSince is null;
        targets.ShortSince ??= first;
        var clients = waiting == 1 ? "client waiting" : "clients waiting";
        var text = $"{database.Name}: {missing}, {waiting} {clients}, {Seconds(clock, targets.ShortSince.Value)} s";
        if (pools.Log.Problems.Add(ProblemKind.Hosts, database.Name, text, isNew ? 1 : 0))
            pools.Log.Warn(text);
    }

    private static void End(Database database, TargetSet targets, long since, PoolSet pools)
    {
        targets.ShortSince = null;
        if (pools.Log.Problems.End(ProblemKind.Hosts, database.Name))
            pools.Log.Warn(
                $"{database.Name}: a host is available again after {Seconds(pools.Reactors[0].Clock, since)} s"
            );
    }

    private static long Seconds(TimeProvider clock, long since) => (long)clock.GetElapsedTime(since).TotalSeconds;
}
