using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Telemetry;
using static Dcp.Server.Diagnostics.Finding;

namespace Dcp.Server.Diagnostics;

/// <summary>
/// Finds the cause of a pool's trouble. It tries the most specific causes first, because each of them also fills the
/// pool.
/// </summary>
/// <param name="allHolders">The clients of all pools that have a server. One of another pool may hold a lock.</param>
/// <param name="demand">The clients that have one of this pool's servers, or wait for one.</param>
/// <param name="activity">The last activity snapshot; null if the database was not probed.</param>
internal sealed class SlowPoolAnalyzer(
    Pool pool,
    Symptoms symptoms,
    ILookup<Pool, ServerHolder> allHolders,
    IEnumerable<PoolDemand> demand,
    ActivitySnapshot? activity
)
{
    private const string IdleTransactionAdvice =
        "End transactions sooner, or set idle_transaction_timeout, which disconnects such clients.";

    private const string OpenBatchAdvice =
        "Close cursors, or set transaction_timeout, which disconnects any client with a longer transaction.";

    private const string AutoSizeAdvice =
        "The pool is sized automatically. SHOW POOL_SIZES shows whether it has reached its limit.";

    /// <summary>Even within one data center, a trivial statement is mostly its round trip.</summary>
    private static readonly TimeSpan s_minDistance = TimeSpan.FromMilliseconds(2);

    private readonly PoolSnapshot _poolSnapshot = pool.Snapshot();
    private readonly ServerHolder[] _holders = [.. allHolders[pool].OrderBy(holder => holder.Since)];

    /// <summary>The queue in a sentence that begins with a space; empty if no client waits.</summary>
    private string QueueText =>
        symptoms.IsQueueing && !symptoms.HasLongWait
            ? $" Clients spend {FormatPercent(symptoms.WaitShare)} of their time waiting for a server connection, "
                + $"{FormatDuration(symptoms.MeanWait)} per transaction."
        : symptoms.Now.WaitingCount > 0
            ? $" {FormatCount(symptoms.Now.WaitingCount, "client is", "clients are")} waiting for a server connection, "
                + $"the oldest for {FormatDuration(symptoms.Time.ToTimeSpan(symptoms.Now.MaxWait))}."
        : "";

    private string ServersText => Plural.Format(_poolSnapshot.Servers.Count, "server connection");

    /// <summary>The pool is not full, and is opening servers.</summary>
    private bool IsOpeningServers =>
        _poolSnapshot.LoginCount > 0 && _poolSnapshot.LoginCount >= _poolSnapshot.InUseCount;

    private ServerLimit? ReachedLimit => pool.Constraints.RefusingLimit ?? SideConnection.FindReachedLimit(pool);

    /// <summary>
    /// Expensive session state already says why clients wait, unless their transactions take far longer.
    /// </summary>
    private bool IsExplainedByStateCost =>
        pool.PoolSet.Log.Problems.IsActive(ProblemKind.State, pool.GetName()) && symptoms.HasShortTransactions;

    /// <summary>The cause; null if there is no problem, or if another one already explains it.</summary>
    internal Finding? FindCause() =>
        FindSilentHost()
        ?? FindLockHolder()
        ?? FindIdleTransaction()
        ?? (
            symptoms.HasWaitingClients
                ? FindFailingLogin()
                    ?? FindOldProcess()
                    ?? FindPinnedServers()
                    ?? FindContention()
                    ?? (IsExplainedByStateCost ? null : AddDistance(DiagnoseCapacity()))
                : null
        );

    /// <summary>Reports clients that abandon their requests; null if too few do.</summary>
    internal Finding? FindOverload()
    {
        if (!symptoms.HasAbandonedWaits)
            return null;
        var clientsText = symptoms.Now.Abandoned.Application is { Length: > 0 } name
            ? $" The last one came from {name}."
            : "";
        var (abandonedRate, completedRate) = (
            symptoms.AbandonedCount / symptoms.ElapsedSeconds,
            symptoms.TransactionCount / symptoms.ElapsedSeconds
        );
        return new Finding(
            ProblemKind.Overload,
            $"clients are giving up: {FormatNumber(abandonedRate)} requests per second are abandoned after "
                + $"{FormatDuration(symptoms.MeanAbandonedWait)}, and {FormatNumber(completedRate)} complete.",
            clientsText,
            "Reduce the load. Retries add to it, so retry less often and use exponential backoff."
                + (
                    pool.Settings.QueueTimeout > TimeSpan.Zero
                        ? ""
                        : " Until then, queue_timeout makes requests fail fast."
                )
        );
    }

    private IEnumerable<ServerHolder> GetLongHolders(ServerUse use) =>
        _holders.Where(holder => holder.Use == use && holder.Duration >= Symptoms.LongDuration);

    private bool IsAtLeastHalfOfInUse(double count) => count > 0 && count * 2 >= _poolSnapshot.InUseCount;

    /// <summary>A host ignores new connections, or accepts them and then answers nothing.</summary>
    private Finding? FindSilentHost()
    {
        var hosts = pool.Database.Targets?.States ?? [];
        var silentHost = hosts.FirstOrDefault(host => host is { IsNotResponding: true, ConnectionCount: > 0 })
            ?? (activity is { IsTimeout: true } && symptoms.TransactionCount == 0 ? activity.Host : null);
        return silentHost is null || !symptoms.HasWaitingClients
            ? null
            : new Finding(
                ProblemKind.Database,
                $"the database at {silentHost.Entry.Target} is not responding.",
                QueueText,
                "Check its host and the network. A larger pool will not help."
            );
    }

    /// <summary>One session holds a lock that statements have waited for long.</summary>
    private Finding? FindLockHolder()
    {
        var waiters = (
            from holder in GetLongHolders(ServerUse.Running)
            let backend = activity?.FindBackend(holder)
            let blocker = backend is null ? null : activity!.FindRootBlocker(backend)
            where blocker is not null
            group backend by blocker.Value
        ).MaxBy(group => group.Count());
        if (waiters is null)
            return null;
        var client = allHolders
            .SelectMany(poolHolders => poolHolders)
            .FirstOrDefault(holder => holder.ProcessId == waiters.Key && ReferenceEquals(holder.Host, activity!.Host));
        var (ownerText, state, remedy) = DescribeBlocker(waiters.Key, client, activity!);
        var middle = FindMiddleOfQueue([.. waiters.OfType<Backend>()], activity!);
        Backend[] queued = [.. waiters.OfType<Backend>().Where(backend => backend != middle)];
        var exampleText = queued[0].Statement is { } text ? $", such as {Quote(text)}" : "";
        var countText = FormatCount(queued.Length, "statement is waiting", "statements are waiting");
        if (middle is not null)
            remedy =
                $"pg_cancel_backend({middle.ProcessId}) cancels the statement in between. For the lock's holder, {remedy}";
        var queueText = middle is null
            ? $"{countText} for it"
            : $"{GetName(middle.ProcessId, middle)} is waiting for it"
                + $"{(middle.Statement is { } statement ? $" in {Quote(statement)}" : "")}, and {countText} behind that";
        return new Finding(
            ProblemKind.Lock,
            $"{ownerText} holds a lock{state}.",
            $"{queueText}{exampleText}.{QueueText}",
            $"{remedy} With lock_timeout, waiting statements fail instead of filling the pool."
        )
        {
            Client = client,
        };
    }

    /// <summary>
    /// The waiting session that stands between most waiters and the lock's holder, as an ALTER TABLE does between a
    /// long read and later ones. Null if there is none, or if they run its statement and so need the same row.
    /// </summary>
    private static Backend? FindMiddleOfQueue(Backend[] waiters, ActivitySnapshot snapshot) =>
        (
            from waiter in waiters
            let chain = snapshot.FindBlockers(waiter)
            where chain.Count > 1 && !waiter.BlockerPids.Contains(chain[^1])
            let middle = snapshot.Backends[chain[^2]]
            where middle.Statement is null || middle.Statement != waiter.Statement
            group waiter by middle
        ).MaxBy(group => group.Count())
            is { } largest
        && largest.Count() * 2 >= waiters.Length
            ? largest.Key
            : null;

    private static string GetName(int processId, Backend? backend) =>
        backend is { Application.Length: > 0 }
            ? $"{backend.Application} (backend PID {processId})"
            : $"backend PID {processId}";

    /// <summary>The owner of a lock, what it does, and the way to end it.</summary>
    private static (string Owner, string State, string Remedy) DescribeBlocker(
        int processId,
        ServerHolder? client,
        ActivitySnapshot snapshot
    )
    {
        if (processId == 0)
            return ("a prepared transaction", "", "Find it in pg_prepared_xacts.");
        var backend = snapshot.Backends.GetValueOrDefault(processId);
        var lastStatementText = backend?.Statement is { } text
            ? $", {(backend.State == "active" ? "executing" : "after")} {Quote(text)}"
            : "";
        if (client is not null)
            return (
                client.Name,
                $" and has been {client.ActivityText} for {FormatDuration(client.Duration)}"
                    + (snapshot.FindBackend(client)?.Statement is null ? "" : lastStatementText),
                $"KILL_CLIENT {client.ClientId} disconnects it."
            );
        return (
            GetName(processId, backend),
            backend?.State is { } state
                ? $" and has been {state} for {FormatDuration(backend.StateDuration)}{lastStatementText}"
                : "",
            $"pg_terminate_backend({processId}) disconnects it. dcp cannot, because it is not a client of this process."
        );
    }

    /// <summary>
    /// Idle transactions fill the pool, or one is very old. Without an activity snapshot, an idle transaction is also
    /// suspected if most other statements have hung since it became idle.
    /// </summary>
    private Finding? FindIdleTransaction()
    {
        ServerHolder[] idleHolders = [.. GetLongHolders(ServerUse.IdleInTransaction)];
        if (idleHolders is not [var oldest, ..])
            return null;
        var stuckCount = GetLongHolders(ServerUse.Running)
            .Count(holder =>
                holder.Duration <= oldest.Duration + Symptoms.LongDuration && activity?.FindBackend(holder) is null
            );
        if (
            oldest.Duration < Symptoms.LongIdleTransactionThreshold
            && !(symptoms.HasWaitingClients && IsAtLeastHalfOfInUse(idleHolders.Length + stuckCount))
        )
            return null;
        var lastStatementText = activity?.FindBackend(oldest)?.Statement is { } text ? $", after {Quote(text)}" : "";

        // Statements that wait for the locks of idle transactions free no server either.
        var mayBeDeadlock =
            pool.CountStalledClients() > 0
            || (
                stuckCount > 0
                && symptoms.HasWaitingClients
                && idleHolders.Length + stuckCount >= _poolSnapshot.InUseCount
            );
        var stuckText = FormatCount(stuckCount, "statement has", "statements have");
        return new Finding(
            ProblemKind.Transaction,
            $"{oldest.Name} has been idle in transaction for {FormatDuration(oldest.Duration)}{lastStatementText}.",
            (
                idleHolders.Length > 1
                    ? $" Idle transactions hold {idleHolders.Length} of {_poolSnapshot.InUseCount} connections."
                    : ""
            )
                + (oldest.OwesSync ? " It has all its results but has sent no Sync, as with an unclosed cursor." : "")
                + (stuckCount > 0 ? $" {stuckText} been stuck since then, possibly on its locks." : "")
                + QueueText,
            $"KILL_CLIENT {oldest.ClientId} disconnects it. "
                + (
                    oldest.OwesSync
                        ? OpenBatchAdvice
                        : IdleTransactionAdvice + (mayBeDeadlock ? DeadlockAdvice.For(pool) : "")
                )
        )
        {
            Client = oldest,
        };
    }

    /// <summary>
    /// The pool has room, but its logins fail in a way that no other problem covers. A proxy in front of a database
    /// that is down accepts each connection, and then closes it.
    /// </summary>
    private Finding? FindFailingLogin()
    {
        var openCount = _poolSnapshot.Servers.Count - _poolSnapshot.LoginCount;
        var isFull = pool.Size > 0 && openCount >= pool.Size;
        if (isFull || pool.LoginFailure is not { } error || (!IsOpeningServers && ReachedLimit is not null))
            return null;
        return new Finding(
            ProblemKind.Pool,
            $"dcp cannot open server connections, and has {(openCount == 0 ? "none" : openCount)}.",
            $"The last login failed with {Quote(error.Message)}.{QueueText}",
            "Check the database, and any proxy in front of it, with 'dcp check --ask'. A larger pool will not help."
        );
    }

    private Finding? FindOldProcess() =>
        pool.PoolSet.OldServerSlots?.StarvedLimits.FirstOrDefault(limit => limit.Pools.Contains(pool))?.Usage
            is { } usage
            ? new Finding(
                ProblemKind.Pool,
                $"an old process keeps {Plural.Format(usage.OldCount, "server connection")} after an online restart, "
                    + $"and this pool has {_poolSnapshot.Servers.Count}.",
                $" {usage.Name} is {usage.Max}.{QueueText}",
                "RECONNECT disconnects the old process's clients after their transactions. SHOW OLD_POOLS lists them."
            )
            : null;

    private Finding? FindPinnedServers()
    {
        var pinnedHolders = Array.FindAll(_holders, holder => holder.PinReason.Length > 0);
        if (!IsAtLeastHalfOfInUse(pinnedHolders.Length) || IsOpeningServers)
            return null;
        var largestGroup = pinnedHolders
            .GroupBy(holder => (holder.Application, holder.PinReason))
            .MaxBy(group => group.Count())!;
        var clientsText =
            largestGroup.Count() > 1 && largestGroup.Key.Application.Length > 0
                ? $"{largestGroup.Key.Application} holds {largestGroup.Count()}"
                : $"{largestGroup.First().Name} holds one";
        return new Finding(
            ProblemKind.Pinned,
            $"clients are pinned to {pinnedHolders.Length} of {ServersText}.",
            $"{clientsText} ({largestGroup.Key.PinReason}).{DescribePinCause(largestGroup.First())}{QueueText}",
            GetPinRemedy(largestGroup.First().Pins)
        );
    }

    /// <summary>
    /// The statement and function behind a pin. A later statement may have replaced the client's own record.
    /// </summary>
    private string DescribePinCause(ServerHolder holder)
    {
        var poolCauses = pool
            .Database.StateCosts.All.Where(cost => cost.User == pool.User.Name)
            .Select(cost => cost.Cause);

        // A probe finds the state of unknown code, but never a library.
        var suspects =
            (holder.Pins & StateEffects.LoadsLibrary) != 0 ? holder.Pins : holder.Pins | StateEffects.Unknown;
        var cause = MayHavePinned(holder.StateCause, suspects)
            ? holder.StateCause
            : poolCauses.FirstOrDefault(other => MayHavePinned(other, holder.Pins));
        return cause is null ? "" : $" The statement {Quote(cause.Statement.Text)} {cause.Reason}.";

        static bool MayHavePinned(StateCause? cause, StateEffects effects) =>
            cause is not null && ((cause.Effects | cause.CodeEffects) & effects) != 0;
    }

    /// <summary>More connections come first, because only they are safe for every application.</summary>
    private string GetPinRemedy(StateEffects pins)
    {
        var limits = SideConnection.FindReachedLimit(pool) is { } limit
            ? $"pool_size and {limit.SettingName}"
            : "pool_size";
        if (pool.Settings.PoolMode == PoolMode.Session)
            return $"Set pool_mode = transaction and run RECONNECT_CLIENTS {QuoteName(pool.Database.Name)}, "
                + $"which disconnects the clients one by one. Or raise {limits} to their number.";
        if ((pins & StateEffects.LoadsLibrary) != 0)
            return $"Raise {limits} above the number of clients that run LOAD. Or add the library to "
                + "shared_preload_libraries, and grant pg_read_all_settings to the login, so that LOAD pins no client.";
        var ignoreText =
            pins == StateEffects.UnknownSettingName
                ? " If no client relies on session state between transactions, transaction_state = ignore avoids the pins "
                    + "of new clients, but they then see each other's settings and other state."
                : "";
        var avoidanceText = string.Concat(StateKinds.DescribeAvoidance(pins).Select(sentence => $" {sentence}"));
        return $"Raise {limits} above the number of clients that use this state.{avoidanceText}{ignoreText} "
            + "pinned_idle_timeout disconnects pinned clients, which not every application survives.";
    }

    /// <summary>
    /// Many short transactions need the same rows: a quarter of the servers wait for locks, and at least as many wait
    /// as run.
    /// </summary>
    private Finding? FindContention() =>
        activity is { TopBlockedStatement: { } statement }
        && IsAtLeastHalfOfInUse(2 * activity.MeanBlockedCount)
        && activity.MeanBlockedCount >= activity.MeanActiveCount
            ? new Finding(
                ProblemKind.Lock,
                $"transactions are waiting for each other's locks: on average {FormatNumber(activity.MeanBlockedCount)} of {ServersText}, "
                    + $"most often in {Quote(statement)}.",
                QueueText,
                "A larger pool will not help. Update contended rows last in a transaction, or spread the updates."
            )
            : null;

    /// <summary>Names the distance if round trips take most of the time for which servers are held.</summary>
    private Finding AddDistance(Finding finding)
    {
        var roundTrip = TimeSpan.FromSeconds(
            _poolSnapshot.Servers.Average(server => server.TargetState?.RoundTrip.Value?.TotalSeconds) ?? 0
        );
        var share = symptoms.GetTravelShare(roundTrip);
        if (finding.Kind != ProblemKind.Pool || roundTrip < s_minDistance || share <= 0.5)
            return finding;
        return finding with
        {
            Evidence =
                $"The database is {FormatDuration(roundTrip)} away, and round trips take {FormatPercent(share)} "
                + $"of the time for which connections are held.{finding.Evidence}",
            Remedy = $"{finding.Remedy} Batches need fewer round trips (dcp help regions).",
        };
    }

    private Finding DiagnoseCapacity()
    {
        if (IsOpeningServers || (_poolSnapshot.Servers.Count == 0 && ReachedLimit is null))
            return new Finding(
                ProblemKind.Pool,
                $"the database is slow to accept new connections.",
                QueueText,
                "Check the entry's host and port with 'dcp check --ask'. min_pool_size keeps connections open."
            );
        var finding = DiagnoseFullPool();
        return finding with { Remedy = finding.Remedy + SeparationAdvice.For(demand) };
    }

    private Finding DiagnoseFullPool()
    {
        if (ReachedLimit is { } limit)
            return DiagnoseLimit(limit);
        return activity is { FailureReason: null }
            ? DiagnoseDatabaseLoad(activity)
            : new Finding(
                ProblemKind.Pool,
                $"the pool is full with {ServersText}.",
                QueueText + DescribeTopConsumers(null),
                "Raise pool_size if the database has spare cores. "
                    + (
                        activity is null
                            ? "Run SHOW PROBLEMS to check its load."
                            : $"dcp cannot query it: {activity.FailureReason}."
                    )
            );
    }

    /// <summary>
    /// A neighbour may hold the limit, and may be waiting for a lock. A higher limit would then only lengthen the
    /// lock's queue. dcp usually cannot ask, because that needs one more connection.
    /// </summary>
    private Finding DiagnoseLimit(ServerLimit limit)
    {
        var pools = pool.PoolSet.SlotDispatcher.GetHolders(limit);
        var (largestPool, largestCount) = pools
            .Prepend(pool)
            .Select(other => (Pool: other, Count: other.Constraints.Usage.Size))
            .MaxBy(entry => entry.Count);
        var stuckHolders = pools
            .SelectMany(other => allHolders[other])
            .Where(holder => holder.Use is ServerUse.Running or ServerUse.IdleInTransaction)
            .Where(holder => holder.Duration >= Symptoms.LongDuration && activity?.FindBackend(holder) is null)
            .ToList();
        var neighbourText = largestPool == pool ? "" : $" {largestPool.GetName()} holds the most: {largestCount}.";
        var stuckText = stuckHolders.MinBy(holder => holder.Since) is { } oldest
            ? $" {FormatCount(stuckHolders.Count, "transaction has", "transactions have")} made no progress, "
                + $"the oldest for {FormatDuration(oldest.Duration)}: {oldest.Name} in {oldest.Pool.GetName()}."
            : "";
        var isPoolFull = pool.Size > 0 && _poolSnapshot.Servers.Count >= pool.Size;
        return new Finding(
            ProblemKind.Pool,
            $"{limit.SettingName} = {limit.Max} has been reached, and this pool has {ServersText}.",
            neighbourText + stuckText + QueueText,
            stuckHolders.Count > 0
                ? "Look for lock waits in pg_stat_activity, because dcp cannot query the database at this limit."
                : $"No transaction is stuck. Raise {(isPoolFull ? "pool_size and " : "")}the limit if the database "
                    + "has spare cores, and pg_stat_activity shows few lock waits."
        );
    }

    /// <summary>Only the number of cores says whether the database has room for more statements.</summary>
    private Finding DiagnoseDatabaseLoad(ActivitySnapshot snapshot)
    {
        var (cores, activeCount) = (pool.Database.Config.AutoPoolCores, snapshot.MeanActiveCount);
        var load =
            $"on average {FormatNumber(activeCount)} statements are using CPU or disk"
            + $"{(cores > 0 ? $", on {Plural.Format(cores, "core")}" : "")}.";
        var evidence = QueueText + DescribeTopConsumers(snapshot.TopStatement);
        if (cores > 0 && activeCount >= cores)
            return new Finding(
                ProblemKind.Busy,
                $"the database is busy: {load}",
                evidence,
                "Optimize the statements, or send fewer. A larger pool will not help."
            );
        if (symptoms.IdleShare >= 0.5)
            evidence += $" Transactions are idle for {FormatPercent(symptoms.IdleShare)} of their time.";

        // Every database has at least one core.
        if (activeCount < Math.Max(cores, 1))
            return new Finding(
                ProblemKind.Pool,
                $"the pool is too small with {ServersText}, and the database has spare capacity: {load}",
                evidence,
                pool.AutoSizer is null ? "Raise pool_size, or set it to auto." : AutoSizeAdvice
            );
        return new Finding(
            activeCount * 2 >= _poolSnapshot.Servers.Count ? ProblemKind.Busy : ProblemKind.Pool,
            $"the pool is full with {ServersText}, and {load}",
            evidence,
            $"A larger pool helps only if the database has more than {FormatCount((long)activeCount, "core", "cores")}. "
                + "Otherwise optimize the statements, or send fewer. "
                + (pool.AutoSizer is null ? "With auto_pool_cores, dcp can tell which." : AutoSizeAdvice)
        );
    }

    /// <summary>The application with most servers and the top statement, as far as they are known.</summary>
    private string DescribeTopConsumers(string? statement)
    {
        var largestGroup = _holders.GroupBy(holder => holder.Application).MaxBy(group => group.Count());
        return (
                largestGroup is { Key.Length: > 0 }
                    ? $" {largestGroup.Key} holds {Plural.Format(largestGroup.Count(), "connection")}."
                    : ""
            ) + (statement is null ? "" : $" The top statement is {Quote(statement)}.");
    }
}
