using System.Runtime.CompilerServices;
using Dcp.Net;
using Dcp.Server.Config;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// One pool's part of the <see cref="DatabaseWatch"/>: it reads what a new login would get, and retires the servers
/// that differ. Any thread, unless a member has a server.
/// </summary>
internal sealed class PoolFreshness(Pool pool)
{
    /// <summary>Between two looks at the schedule, a transaction pays for one comparison.</summary>
    private static readonly TimeSpan s_lookInterval = TimeSpan.FromMilliseconds(250);

    private static readonly ErrorFields s_setConfigDenied = ErrorFields.Error(
        SqlState.InsufficientPrivilege,
        "permission denied for function set_config"
    );

    private readonly OriginReader _reader = new(pool.User.Name);
    private long _nextLookAt;
    private long _earliestRetirementAt;
    private long _seenChangeAt = long.MinValue;
    private long _seenTransactionCount;
    private int _failureCount;

    /// <summary>A query has lost its server, and must not cost each login its own until this time.</summary>
    private long _skipsLoginsUntil;

    /// <summary>The last trial login has failed, so outdated servers stay for now.</summary>
    private bool _hasTrialFailed;

    internal DefaultsTracker Defaults { get; } = new();

    internal RecurringCheck Check { get; } = new();

    /// <summary>The last reading's <see cref="OriginReading.AllowsGuard"/>; false before the first.</summary>
    internal bool AllowsGuard { get; private set; }

    /// <summary>The database has had a change that this pool's servers were not compared with.</summary>
    internal bool HasUnseenChange => _seenChangeAt != Watch.ChangedAt;

    /// <summary>The pause after a check that could not tell its host. It grows with each lost server.</summary>
    internal TimeSpan Backoff => RefreshSchedule.Interval + SchemaLoader.GetBackoff(_failureCount);

    private DatabaseWatch Watch => pool.Database.Watch;

    internal static bool AppliesTo(ServerConnection server) =>
        !server.Pool.Settings.RestoresLikePgBouncer && server.Dialect.HasNativeCatalog && !server.IsReplication;

    /// <summary>A check is due, on a server that is about to return to the pool.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool IsCheckDue(ServerConnection server, long now) =>
        (now >= _nextLookAt || server.HasAltered) && Look(server, now);

    /// <summary>A new server asks its host even if the entry could do without the answer.</summary>
    internal bool AsksAtLogin(ServerConnection server) => AppliesTo(server) && server.Reactor.Now >= _skipsLoginsUntil;

    /// <summary>The parts that share the round trip of a new server's <see cref="HostQuery"/>.</summary>
    internal QueryPart[] GetLoginParts(ServerConnection server) =>
        !AsksAtLogin(server) || server.IsTrial ? []
        : pool.Settings.PoolMode == PoolMode.Session ? _reader.Parts
        : [ChangeDetector.LoginPart, .. _reader.Parts];

    internal void OnLoginQueryLost(ServerConnection server) =>
        _skipsLoginsUntil = server.Reactor.Now + server.Reactor.ToClockTicks(RefreshSchedule.Interval);

    /// <summary>Reads the catalog's view of the pool's role. Null if the database does not tell.</summary>
    internal Task<OriginReading?> ReadRoleAsync(ServerConnection server) => _reader.ReadAsync(server);

    /// <summary>Records the origin of a new or inherited server. False if it is lost.</summary>
    /// <param name="answers">Those of its login; null if it has asked nothing yet.</param>
    internal async Task<bool> OnLoginAsync(ServerConnection server, PartedQuery? answers)
    {
        var reactor = server.Reactor;
        if (!AsksAtLogin(server) || answers?.HasAsked(_reader.Parts) == false)
            return true;

        var isInherited = server.Origin is not null;
        server.CheckedSnapshot = null;
        var current = answers is null
            ? await ReadOriginAsync(server)
            : await RecordAsync(server, _reader.Read(answers), answers.StartedAt);
        if (current is not null)
        {
            if (server.Kind != ServerKind.Listening)
                await Watch.OnLoginAsync(server, current);

            // This login is the proof that older servers can be replaced.
            if (!isInherited && server.IsUsable)
            {
                pool.Moves.OnLogin(server);
                Retire(FindOutdated(current.Origin), reactor, except: server);
            }
        }

        if (!server.IsUsable)
            OnLoginQueryLost(server);

        // No other server can be outdated, or an inherited one has not been compared yet.
        if (isInherited || pool.CountServers(other => other.State != ServerState.New) == 0)
            Check.Reschedule(isInherited ? 0 : reactor.Now + reactor.ToClockTicks(RefreshSchedule.Interval));
        Watch.PlanOverdueCheck(server, earliestAt: 0);
        return server.IsUsable;
    }

    internal bool IsComparisonDue(long now) => !Check.IsRunning && (now >= Check.DueAt || HasUnseenChange);

    /// <summary>Retires outdated servers. Returns the origin; null if it is unknown, or a check is running.</summary>
    internal async Task<OriginReading?> CompareAsync(ServerConnection server)
    {
        var reactor = server.Reactor;
        if (!Check.TryBegin(reactor))
            return null;

        OriginReading? current = null;
        var isPutOff = false;
        try
        {
            _seenChangeAt = Watch.ChangedAt;
            current = await ReadOriginAsync(server);
            _failureCount = server.IsUsable ? 0 : _failureCount + 1;
            if (current is { IsLocked: true } or { HasPasswordExpired: true })
                pool.Admission.Expire();
            isPutOff = server.IsUsable && !await TryReplaceOutdatedAsync(server, current);
            return current;
        }
        finally
        {
            Check.End(reactor, new(Check.StartedAt, PauseFactor: 0, current is null ? Backoff : TimeSpan.Zero));
            if (isPutOff)
                Check.Reschedule(_earliestRetirementAt);
        }
    }

    /// <summary>Runs or awaits a comparison, on a server that a new client holds.</summary>
    internal async Task CompareNowAsync(ServerConnection server)
    {
        // New clients that waited for one trial after another would hold all servers.
        server.CheckedSnapshot = null;
        if (_hasTrialFailed)
        {
            await ReadOriginAsync(server);
            return;
        }

        await CompareAsync(server);
        await Check.Completion;
    }

    /// <summary>Compares and replaces without any pause. Returns the reason for a failure.</summary>
    internal async Task<string?> ReplaceNowAsync(ServerConnection server)
    {
        await Check.Completion;
        _earliestRetirementAt = 0;
        await CompareAsync(server);
        await Check.Completion;
        return !server.IsUsable ? CloseReason.ServerLost.Text
            : _hasTrialFailed ? "outdated server connections remain, because no new one could log in"
            : null;
    }

    /// <summary>The value for <see cref="ServerOrigin.InheritedColumns"/> in the next process.</summary>
    internal string? GetColumnsForTransfer(ServerConnection server) =>
        server.Origin is not { } origin ? null
        : server.StartedAt < Watch.ChangedAt ? "outdated"
        : origin.InheritedColumns ?? Watch.Columns.FindChecksum(origin);

    /// <inheritdoc cref="OriginReader.ReadAsync"/>
    internal async Task<OriginReading?> ReadOriginAsync(ServerConnection server)
    {
        var startedAt = server.Reactor.Clock.GetTimestamp();
        return await RecordAsync(server, await _reader.ReadAsync(server, server.CheckedSnapshot), startedAt);
    }

    private async Task<OriginReading?> RecordAsync(ServerConnection server, OriginReading? current, long startedAt)
    {
        if (current is null)
            return null;

        // Finding this out by a failed restore would cost a server after each RECONNECT.
        if (current.LacksSetConfig)
            pool.Refusals.Add(PoolRefusals.SetConfig, s_setConfigDenied);

        AllowsGuard = current.AllowsGuard;
        await Defaults.OnReadAsync(server, current, startedAt);
        return server.IsUsable ? current : null;
    }

    private bool Look(ServerConnection server, long now)
    {
        var isDue = AppliesTo(server) && Watch.Look(server, now, TakeTransactionCount());
        server.HasAltered = false;
        _nextLookAt = isDue ? 0 : now + server.Reactor.ToClockTicks(s_lookInterval);
        return isDue;
    }

    private long TakeTransactionCount()
    {
        var count = 0L;
        foreach (var counters in pool.CountersByReactor)
            count += Volatile.Read(ref counters.Transactions);
        return count - Interlocked.Exchange(ref _seenTransactionCount, count);
    }

    /// <summary>False if the last replacement is too recent for another.</summary>
    private async Task<bool> TryReplaceOutdatedAsync(ServerConnection server, OriginReading? current)
    {
        var (reactor, changedAt) = (server.Reactor, Watch.ChangedAt);
        _seenChangeAt = changedAt;
        var outdated = FindOutdated(current?.Origin);
        _hasTrialFailed &= outdated.Count > 0;
        if (outdated.Count == 0)
            return true;

        // The other pools of the database have the same change.
        foreach (var other in pool.Database.Pools.All.Where(other => other.Freshness._seenChangeAt != changedAt))
            other.OverdueAt = 0;
        if (reactor.Now < _earliestRetirementAt)
            return false;

        // A full database has accepted the password. One server makes room for the next, if the pool can spare it.
        var trial = pool.Admission.Trial;
        var result = trial.IsPasswordRejected ? TrialResult.Rejected : (await trial.RunAsync(reactor)).Result;
        _hasTrialFailed = result != TrialResult.Succeeded;
        if (result == TrialResult.Succeeded)
            Retire(outdated, reactor);
        else if (result is TrialResult.DatabaseFull or TrialResult.LimitReached && CanSpareServer())
        {
            pool.Drain(other => other == server && outdated.Contains(server), CloseReason.Outdated);
            _hasTrialFailed = !outdated.SetEquals([server]);
        }

        return true;

        // An only server would return wrong results for its lifetime, so the catalog has to stand in for the trial.
        bool CanSpareServer() =>
            pool.CountServers(CanServe) > 1
            || (result == TrialResult.LimitReached && current is { IsLocked: false, HasPasswordExpired: false });

        static bool CanServe(PooledServer other) =>
            other is { State: not ServerState.New, IsRetained: false, CloseReason: null };
    }

    /// <param name="current">What a login on one of the hosts would find now; null if that is unknown.</param>
    private HashSet<ServerConnection> FindOutdated(ServerOrigin? current)
    {
        ServerConnection[] servers =
        [
            .. pool.Snapshot()
                .Servers.Where(server => server is { CloseReason: null, Kind: not ServerKind.Dedicated })
                .Where(server => server.State != ServerState.New || server.Origin is not null),
        ];

        // Hosts behind one address may have different defaults. But one's old defaults are old on its standbys too.
        var oldDefaults = servers
            .Where(server => current is not null && server.Origin?.Instance == current.Instance)
            .Select(server => server.Origin!.Defaults)
            .Where(defaults => defaults != current!.Defaults)
            .ToHashSet();
        HashSet<ServerConnection> outdated = [];
        foreach (var server in servers)
        {
            var stamp = Watch.GetStamp(server.Origin) with { OldDefaults = oldDefaults };
            if (stamp.Judge(server.Stamp) == Verdict.Replace)
                outdated.Add(server);
            else if (stamp.Columns is not null && server.Origin is { InheritedColumns: not null } origin)
                server.Origin = origin with { InheritedColumns = null };
        }

        return outdated;
    }

    /// <summary>Pinned clients and sessions keep their servers. A long migration replaces the others rarely.</summary>
    private void Retire(HashSet<ServerConnection> outdated, Reactor reactor, ServerConnection? except = null)
    {
        outdated.RemoveWhere(server => server == except);
        if (outdated.Count == 0 || reactor.Now < _earliestRetirementAt)
            return;

        _earliestRetirementAt = reactor.Now + reactor.ToClockTicks(RefreshSchedule.Interval);
        pool.ClearStartupCache();
        pool.Drain(server => outdated.Contains((ServerConnection)server), CloseReason.Outdated);
    }
}
