using Dcp.Net;
using Dcp.Server.Targets;

namespace Dcp.Server.Pools;

/// <summary>
/// Asks replaced primaries again while clients use their entries, with one login for all entries of a host. Only two
/// answers count: the host is a standby, or it is its successor under another address. Any other answer could move
/// writes from a working primary to a restored copy or a new cluster. On the first reactor.
/// </summary>
internal sealed class ReplacedPrimaryWatcher(PoolSet pools)
{
    private static readonly TimeSpan s_interval = TimeSpan.FromSeconds(2);

    private readonly Reactor _reactor = pools.Reactors[0];
    private readonly HashSet<Question> _pending = [];

    /// <summary>The logins and queries up to the last round, for the pools that had a replaced primary then.</summary>
    private Dictionary<Pool, long> _useCounts = [];
    private long _lastRoundAt;
    private int _roundNumber;

    /// <summary>Called a few times a second.</summary>
    internal void OnHeartbeat()
    {
        if (_reactor.Elapsed(_lastRoundAt, _reactor.Now) < s_interval)
            return;
        _lastRoundAt = _reactor.Now;
        if (FindVerdicts() is { } verdicts)
            RunRound(verdicts);
        else
            _useCounts.Clear();
    }

    /// <summary>Null if there is none, so that the usual round allocates nothing for an entry.</summary>
    private List<Verdict>? FindVerdicts()
    {
        List<Verdict>? verdicts = null;
        foreach (var database in pools.Registry.Databases)
        {
            var hosts = database.Targets?.States ?? [];
            for (var i = 0; i < hosts.Count; i++)
            {
                // A health check that reports timelines gets both answers already.
                if (
                    hosts[i] is { Successor: { } successor, EndPoint: not null } host
                    && host.Health?.Report.LastResult is not { HostInfo.Timeline: > 0 }
                )
                    (verdicts ??= []).Add(new Verdict(database, host, successor));
            }
        }

        return verdicts;
    }

    private void RunRound(List<Verdict> verdicts)
    {
        var previousCounts = _useCounts;
        _useCounts = verdicts
            .SelectMany(verdict => verdict.Database.AllPools)
            .Distinct()
            .ToDictionary(pool => pool, CountUses);
        _roundNumber = (_roundNumber + 1) % int.MaxValue;
        foreach (var sharing in verdicts.GroupBy(verdict => verdict.Question))
        {
            // The pools take turns, because the host may reject one of them.
            (Pool Pool, Verdict Verdict)[] askers =
            [
                .. from verdict in sharing
                from pool in verdict.Database.AllPools
                where
                    _useCounts.GetValueOrDefault(pool) > previousCounts.GetValueOrDefault(pool)
                    && !pool.Constraints.IsPaused
                select (pool, verdict),
            ];
            if (askers.Length == 0 || !_pending.Add(sharing.Key))
                continue;
            var asker = askers[_roundNumber % askers.Length];
            _ = pools.Log.WatchAsync(ReviseAsync(asker.Pool, asker.Verdict, sharing), asker.Verdict.Host.Name);
        }
    }

    private static long CountUses(Pool pool) =>
        pool.CountersByReactor.Sum(counters => counters.ClientLogins + counters.Queries);

    private async Task ReviseAsync(Pool pool, Verdict asked, IGrouping<Question, Verdict> sharing)
    {
        try
        {
            using var session = await PrimarySurvey.OpenAsync(pool, _reactor, asked.Host);
            if (session is null || await PrimarySurvey.QueryRoleAsync(session, asked.Host) is not { } info)
                return;
            if (!info.Role.InRecovery && !await IsSuccessorAsync(pool, asked, session, info))
                return;

            // A login may have brought a newer answer meanwhile.
            foreach (var (database, host, successor) in sharing.Where(verdict => verdict.StillHolds))
            {
                if (info.Role.InRecovery)
                    DatabaseTargets.ApplyHostInfo(pools, database, host, info);
                else
                    DatabaseTargets.OnSameServer(pools, database, host, successor);
            }
        }
        finally
        {
            _pending.Remove(sharing.Key);
        }
    }

    /// <summary>The session has reached the same database server as a new one to the successor does.</summary>
    private async Task<bool> IsSuccessorAsync(Pool pool, Verdict verdict, CheckSession session, HostInfo info)
    {
        var successor = verdict.Successor;
        var hasOtherTimeline =
            info.Timeline > 0 && successor.HasKnownTimeline && info.Timeline != successor.LastHostInfo?.Timeline;
        if (hasOtherTimeline || successor.EndPoint is null || await QueryStartTimeAsync(session) is not { } startTime)
            return false;
        using var successorSession = await PrimarySurvey.OpenAsync(pool, _reactor, successor);
        return successorSession is not null && await QueryStartTimeAsync(successorSession) == startTime;
    }

    private static async Task<string?> QueryStartTimeAsync(CheckSession session) =>
        (await session.QueryAsync(HostInfo.StartTimeSql)).Rows is [[var startTime]] ? startTime : null;

    /// <summary>One entry's host that another one has replaced.</summary>
    private sealed record Verdict(Database Database, TargetState Host, TargetState Successor)
    {
        internal Question Question => new(Host.Address!, Successor.Address, Database.Config.Options);

        internal bool StillHolds => Host.Successor == Successor;
    }

    /// <summary>The properties that entries must have in common to share an answer.</summary>
    /// <param name="Options">A proxy may route by them.</param>
    private sealed record Question(HostAddress Host, HostAddress? Successor, string? Options);
}
