namespace Dcp.Server.Pools;

/// <summary>
/// Decides when a database is checked for changes of its code, its logins' defaults and its columns. The checks run in
/// this order on a server that a client releases. If none does, they run before the next client gets one. Each has its
/// own <see cref="RecurringCheck"/>, so that a slow one does not delay the others. Any thread, unless a member has a
/// server.
/// </summary>
internal sealed class DatabaseWatch(Database database)
{
    /// <summary>Each second of an unnoticed change costs a busy database many transactions.</summary>
    private const int MaxUncheckedTransactions = 1000;

    /// <summary>The least pause after a read of the columns, as a multiple of the time that it took.</summary>
    private const int ColumnPauseFactor = 20;

    private static readonly TimeSpan s_busyInterval = TimeSpan.FromSeconds(1);

    private readonly RecurringCheck _columnCheck = new();
    private long _transactionCount;
    private long _nextBusyAt;
    private long _nextBusyColumnsAt;

    internal ColumnTypes Columns { get; } = new();

    /// <inheritdoc cref="DatabaseStamp.ChangedAt"/>
    internal long ChangedAt => Math.Max(Columns.ChangedAt, database.Schema.GainedEffectAt);

    /// <summary>A routine read of many columns is worth its cost only for a server with old compiled code.</summary>
    private bool MaySkipColumns => Columns.AreMany && _columnCheck.Schedule is { IsStale: false };

    internal DatabaseStamp GetStamp(ServerOrigin? host) =>
        database.Schema.Stamp with
        {
            ChangedAt = ChangedAt,
            Columns = host is null ? null : Columns.FindChecksum(host),
        };

    /// <summary>True if a check is due, on a server that is about to return to its pool.</summary>
    /// <param name="transactionCount">Those of that pool since its last look.</param>
    internal bool Look(ServerConnection server, long now, long transactionCount)
    {
        if (server.HasAltered)
        {
            _columnCheck.MarkStale();
            server.Pool.Freshness.Check.MarkStale();
            foreach (var pool in database.Pools.All)
                pool.Freshness.Defaults.Expire();
        }

        Interlocked.Add(ref _transactionCount, transactionCount);
        PlanOverdueCheck(server, now);
        return IsComparisonDue(server, now) || IsBusy(server.Pool, now);
    }

    /// <summary>Runs the checks that are due, on a server that a client has released. False if it is lost.</summary>
    internal async Task<bool> CheckAsync(ServerConnection server, bool isSchemaDue)
    {
        var (pool, schema, now) = (server.Pool, database.Schema, server.Reactor.Clock.GetTimestamp());
        var isDue = pool.Freshness.IsCheckDue(server, now);
        var isBusy = isDue && IsBusy(pool, now);
        if (isBusy)
        {
            pool.Freshness.Check.MarkStale();
            if (now >= _nextBusyColumnsAt)
                _columnCheck.MarkStale();
            isSchemaDue |=
                schema.IsAwaitedBy(server)
                && schema.Check.Schedule is { IsStale: false } code
                && now >= code.EarliestAt;
        }

        if (isBusy || isSchemaDue)
            (_transactionCount, _nextBusyAt) = (0, now + server.Reactor.ToClockTicks(s_busyInterval));

        server.CheckedSnapshot = null;
        if (isSchemaDue && !await schema.RefreshAsync(server))
            return false;
        if (PoolFreshness.AppliesTo(server) && (isDue || pool.Freshness.HasUnseenChange))
            await CompareAsync(server, isClientWaiting: false);
        return server.IsUsable;
    }

    /// <summary>Runs or awaits the overdue checks before a client gets the server. False if it is lost.</summary>
    internal async Task<bool> CatchUpAsync(ServerConnection server)
    {
        if (!PoolFreshness.AppliesTo(server))
        {
            server.Pool.OverdueAt = long.MaxValue;
            return true;
        }

        server.CheckedSnapshot = null;
        if (!await database.Schema.RefreshIfOverdueAsync(server))
            return false;

        await CompareAsync(server, isClientWaiting: true);
        PlanOverdueCheck(server, server.Reactor.Now);
        return server.IsUsable;
    }

    /// <summary>Compares and replaces without any pause, for the operator. Returns the reason for a failure.</summary>
    internal async Task<string?> CheckNowAsync(ServerConnection server)
    {
        if (!PoolFreshness.AppliesTo(server))
            return null;

        server.CheckedSnapshot = null;
        await _columnCheck.Completion;
        await ReadColumnsAsync(server, current: null, isClientWaiting: false);
        await _columnCheck.Completion;
        return await server.Pool.Freshness.ReplaceNowAsync(server) ?? Columns.LastError?.Message;
    }

    /// <summary>
    /// A host's first reading has to precede all compiled code, or a change in between would go unnoticed. A later one
    /// cannot concern a new server, and only saves it a replacement.
    /// </summary>
    internal async Task OnLoginAsync(ServerConnection server, OriginReading current)
    {
        var isDue = _columnCheck.IsRunning || server.Reactor.Now >= _columnCheck.DueAt;
        if (!Columns.Lacks(current) && (Columns.AreMany || !isDue))
            return;

        await ReadColumnsAsync(server, current, isClientWaiting: true);
        await _columnCheck.Completion;
    }

    /// <param name="earliestAt">A pool that releases servers runs its checks without delaying a client.</param>
    internal void PlanOverdueCheck(ServerConnection server, long earliestAt)
    {
        var (pool, schema) = (server.Pool, database.Schema);
        var code = schema.IsAwaitedBy(server) ? schema.Check.Schedule : new(0, long.MaxValue, IsStale: false);
        var columnsDueAt = GetColumnsDueAt(server);
        var dueAt = Math.Max(Math.Min(Math.Min(code.RoutineAt, pool.Freshness.Check.DueAt), columnsDueAt), earliestAt);

        // The last client may have skipped the columns, which the next one's server needs.
        if (MaySkipColumns)
            dueAt = Math.Min(dueAt, columnsDueAt);
        pool.OverdueAt = code.IsRequired ? 0 : dueAt + server.Reactor.ToClockTicks(RefreshSchedule.Grace);
    }

    /// <summary>The time from which the server's compiled code is older than one interval.</summary>
    private static long GetCodeDueAt(ServerConnection server) =>
        server.Compiled.Since + server.Reactor.ToClockTicks(RefreshSchedule.Interval);

    private bool IsBusy(Pool pool, long now) =>
        Volatile.Read(ref _transactionCount) > MaxUncheckedTransactions && now >= _nextBusyAt && !pool.HasWaiters;

    private bool IsComparisonDue(ServerConnection server, long now) =>
        server.Pool.Freshness.IsComparisonDue(now) || (!_columnCheck.IsRunning && now >= GetColumnsDueAt(server));

    /// <summary>The time from which any server of this one's pool needs a read of the columns.</summary>
    private long GetColumnsDueAt(ServerConnection server)
    {
        var dueAt = _columnCheck.DueAt;
        return server.Reactor.Now >= dueAt && MaySkipColumns
            ? Math.Max(dueAt, server.Pool.Snapshot().Servers.Append(server).Min(GetCodeDueAt))
            : dueAt;
    }

    private bool NeedsColumns(ServerConnection server, bool isClientWaiting)
    {
        var now = server.Reactor.Now;
        return isClientWaiting
            ? (_columnCheck.IsRunning || now >= _columnCheck.DueAt) && (!MaySkipColumns || now >= GetCodeDueAt(server))
            : !_columnCheck.IsRunning && now >= GetColumnsDueAt(server);
    }

    /// <summary>Checks the defaults and the columns, and retires the servers that they have outdated.</summary>
    private async Task CompareAsync(ServerConnection server, bool isClientWaiting)
    {
        var freshness = server.Pool.Freshness;
        var current = IsComparisonDue(server, server.Reactor.Now) ? await freshness.CompareAsync(server) : null;
        if (isClientWaiting)
            await freshness.Check.Completion;

        if (MaySkipColumns && NeedsColumns(server, isClientWaiting))
            await server.Compiled.AskAsync();
        if (NeedsColumns(server, isClientWaiting) || (current is not null && Columns.Lacks(current)))
        {
            await ReadColumnsAsync(server, current, isClientWaiting);
            if (isClientWaiting)
                await _columnCheck.Completion;
        }

        if (server.IsUsable && freshness.HasUnseenChange)
            await freshness.CompareAsync(server);
        if (isClientWaiting)
            await freshness.Check.Completion;
    }

    /// <summary>Does nothing while another server reads them.</summary>
    /// <param name="current">Null unless the server has just told its host.</param>
    private async Task ReadColumnsAsync(ServerConnection server, OriginReading? current, bool isClientWaiting)
    {
        var (reactor, freshness) = (server.Reactor, server.Pool.Freshness);
        if (!_columnCheck.TryBegin(reactor))
            return;

        try
        {
            current ??= await freshness.ReadOriginAsync(server);
            if (current is not null)
                await Columns.ReadAsync(server, current, isClientWaiting);
        }
        finally
        {
            var startedAt = _columnCheck.StartedAt;
            var (duration, interval) = (reactor.Clock.GetElapsedTime(startedAt), RefreshSchedule.Interval);
            var pause = current is null ? freshness.Backoff : Limit(duration * ColumnPauseFactor);
            _nextBusyColumnsAt = startedAt + reactor.ToClockTicks(Limit(duration * RefreshSchedule.MinPauseFactor));
            _columnCheck.End(reactor, new(startedAt, PauseFactor: 0, pause) { StalePauseFactor = 0 });

            TimeSpan Limit(TimeSpan time) => time < interval ? time : interval;
        }
    }
}
