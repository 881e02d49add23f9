using Dcp.Server.Config;
using Dcp.Server.Metrics;
using Dcp.Server.Pools;
using static Dcp.Server.Diagnosis.Finding;

namespace Dcp.Server.Diagnosis;

/// <summary>
/// Finds the cause of a pool's trouble. It tries the most specific causes first, because each of them also fills the
/// pool.
/// </summary>
/// <param name="all">The clients of all pools that have a server. One of another pool may hold a lock.</param>
/// <param name="view">The last answer of the database; null if it was not asked.</param>
internal sealed class Examination(Pool pool, Symptoms symptoms, ILookup<Pool, Holder> all, DatabaseView? view)
{
    private readonly PoolSnapshot _now = pool.Snapshot();
    private readonly Holder[] _holders = [.. all[pool].OrderBy(holder => holder.Since)];

    /// <summary>The queue in a sentence that begins with a space; empty if no client waits.</summary>
    private string Queue =>
        symptoms.IsQueueing && !symptoms.IsStalled
            ? $" Clients spend {Percent(symptoms.WaitShare)} of their time waiting for a server connection, "
                + $"{Duration(symptoms.MeanWait)} per transaction."
        : symptoms.Now.Waiting > 0
            ? $" {Some(symptoms.Now.Waiting, "client is", "clients are")} waiting for a server connection, "
                + $"the oldest for {Duration(symptoms.Time.Span(symptoms.Now.LongestWait))}."
        : "";

    private string Servers => Plural.Of(_now.Servers.Count, "server connection");

    /// <summary>The pool has room, and logs in to the database.</summary>
    private bool IsOpening => _now.Login > 0 && _now.Login >= _now.InUse;

    /// <summary>
    /// Expensive session state already says why clients wait, unless their transactions take far longer.
    /// </summary>
    private bool IsExplained => pool.Set.Log.Problems.Has(ProblemKind.State, pool.Name()) && symptoms.AreShort;

    /// <summary>The cause; null if there is no problem, or if another one already explains it.</summary>
    internal Finding? FindCause() =>
        LockHolder()
        ?? IdleTransaction()
        ?? (symptoms.AreWaiting ? KeptServers() ?? Contention() ?? (IsExplained ? null : Capacity()) : null);

    /// <summary>The effect of the cause on clients that do not wait for it to end; null if none gives up.</summary>
    internal Finding? FindOverload()
    {
        if (!symptoms.AreGivingUp)
            return null;
        var who = symptoms.Now.GivenUp.Application is { Length: > 0 } name ? $" The last one came from {name}." : "";
        var (lost, answered) = (symptoms.GivenUp / symptoms.Seconds, symptoms.Transactions / symptoms.Seconds);
        return new Finding(
            ProblemKind.Overload,
            $"clients are giving up: {Figure(lost)} requests per second are abandoned after "
                + $"{Duration(symptoms.Patience)}, and {Figure(answered)} complete.{who}",
            "Retries add to the load, so retry less often and use exponential backoff."
                + (pool.Settings.QueueTimeout > TimeSpan.Zero ? "" : " Set queue_timeout to fail fast.")
        );
    }

    private IEnumerable<Holder> Long(ServerUse use) =>
        _holders.Where(holder => holder.Use == use && holder.For >= Symptoms.Long);

    private bool AreHalf(double count) => count > 0 && count * 2 >= _now.InUse;

    /// <summary>One session holds a lock that statements have waited for long.</summary>
    private Finding? LockHolder()
    {
        var waiters = (
            from holder in Long(ServerUse.Running)
            let backend = view?.Of(holder)
            let blocker = backend is null ? null : view!.BlockerOf(backend)
            where blocker is not null
            group backend by blocker.Value
        ).MaxBy(same => same.Count());
        if (waiters is null)
            return null;
        var (who, state, remedy) = Describe(waiters.Key, view!);
        var example = waiters.First()!.Statement is { } text ? $", such as {Quoted(text)}" : "";
        var count = Some(waiters.Count(), "statement is waiting", "statements are waiting");
        return new Finding(
            ProblemKind.Lock,
            $"{who} holds a lock{state}. {count} for it{example}.{Queue}",
            $"{remedy} With lock_timeout, waiting statements fail instead of filling the pool."
        );
    }

    /// <summary>The owner of a lock, what it does, and the way to end it.</summary>
    private (string Who, string State, string Remedy) Describe(int process, DatabaseView answer)
    {
        if (process == 0)
            return ("a prepared transaction", "", "Find it in pg_prepared_xacts.");
        var session = answer.Backends.GetValueOrDefault(process);
        var last = session?.Statement is { } text
            ? $", {(session.State == "active" ? "executing" : "after")} {Quoted(text)}"
            : "";
        var client = all.SelectMany(some => some)
            .FirstOrDefault(one => one.Process == process && ReferenceEquals(one.Host, answer.Host));
        if (client is not null)
            return (
                client.Name,
                $" and has been {(client.Use == ServerUse.Kept ? "idle" : client.State)} for {Duration(client.For)}"
                    + (answer.Of(client)?.Statement is null ? "" : last),
                $"KILL_CLIENT {client.Id} disconnects it."
            );
        return (
            session is { Application.Length: > 0 }
                ? $"{session.Application} (backend PID {process})"
                : $"backend PID {process}",
            session?.State is { } word ? $" and has been {word} for {Duration(session.For)}{last}" : "",
            $"pg_terminate_backend({process}) terminates it."
        );
    }

    /// <summary>
    /// Idle transactions fill the pool, or one is very old. Without the database's answer, one is also suspected if
    /// most other statements have hung since it became idle.
    /// </summary>
    private Finding? IdleTransaction()
    {
        Holder[] idle = [.. Long(ServerUse.IdleInTransaction)];
        if (idle is not [var oldest, ..])
            return null;
        var hanging = Long(ServerUse.Running)
            .Count(holder => holder.For <= oldest.For + Symptoms.Long && view?.Of(holder) is null);
        if (oldest.For < Symptoms.Forgotten && !(symptoms.AreWaiting && AreHalf(idle.Length + hanging)))
            return null;
        var last = view?.Of(oldest)?.Statement is { } text ? $", after {Quoted(text)}" : "";
        var hung = Some(hanging, "statement has", "statements have");
        return new Finding(
            ProblemKind.Transaction,
            $"{oldest.Name} has been idle in transaction for {Duration(oldest.For)}{last}."
                + (idle.Length > 1 ? $" Idle transactions hold {idle.Length} of {_now.InUse} connections." : "")
                + (hanging > 0 ? $" {hung} been stuck since then, possibly on its locks." : "")
                + Queue,
            $"KILL_CLIENT {oldest.Id} disconnects it. End transactions sooner, or set idle_transaction_timeout."
        );
    }

    private Finding? KeptServers()
    {
        var keepers = Array.FindAll(_holders, holder => holder.Pins.Length > 0);
        if (!AreHalf(keepers.Length) || IsOpening)
            return null;
        var most = keepers.GroupBy(holder => (holder.Application, holder.Pins)).MaxBy(same => same.Count())!;
        var who =
            most.Count() > 1 && most.Key.Application.Length > 0
                ? $"{most.Key.Application} holds {most.Count()}"
                : $"{most.First().Name} holds one";
        return new Finding(
            ProblemKind.Pinned,
            $"clients are pinned to {keepers.Length} of {Servers}. {who} ({most.Key.Pins}).{Queue}",
            pool.Settings.PoolMode == PoolMode.Session
                ? "Set pool_mode = transaction, or raise pool_size to the number of clients."
                : "Release that state sooner, or set pinned_idle_timeout. SHOW HOLDERS lists the clients."
        );
    }

    /// <summary>
    /// Many short transactions need the same rows: a quarter of the servers wait, and more than work.
    /// </summary>
    private Finding? Contention() =>
        view is { TopBlocked: { } statement } && AreHalf(2 * view.Blocked) && view.Blocked >= view.Working
            ? new Finding(
                ProblemKind.Lock,
                $"transactions are waiting for each other's locks: on average {Figure(view.Blocked)} of {Servers}, "
                    + $"most often in {Quoted(statement)}.{Queue}",
                "A larger pool will not help. Update contended rows last in a transaction, or spread the updates."
            )
            : null;

    private Finding Capacity()
    {
        if (IsOpening)
            return new Finding(
                ProblemKind.Pool,
                $"the database is slow to accept new connections.{Queue}",
                "Check the entry's host and port with 'dcp check --ask'. min_pool_size keeps connections open."
            );
        if ((pool.Size == 0 || _now.Servers.Count < pool.Size) && SideConnection.ReachedLimit(pool) is { } limit)
            return new Finding(
                ProblemKind.Pool,
                $"{limit.Setting} = {limit.Limit} has been reached, and this pool has {Servers}.{Queue}",
                "Raise the limit if the database can handle more connections."
            );
        return view is { Failure: null }
            ? RoomOrBusy(view)
            : new Finding(
                ProblemKind.Pool,
                $"the pool is full with {Servers}.{Queue}{Users(null)}",
                "Raise pool_size if the database has spare cores. "
                    + (view is null ? "Run SHOW PROBLEMS to check its load." : $"dcp cannot query it: {view.Failure}.")
            );
    }

    /// <summary>Without the number of cores, the database counts as busy if most servers work in it.</summary>
    private Finding RoomOrBusy(DatabaseView answer)
    {
        var cores = pool.Database.Config.AutoPoolCores;
        var evidence =
            $"on average {Figure(answer.Working)} statements are using CPU or disk"
            + $"{(cores > 0 ? $", on {Plural.Of(cores, "core")}" : "")}.{Queue}{Users(answer.TopStatement)}";
        if (cores > 0 ? answer.Working >= cores : answer.Working * 2 >= _now.Servers.Count)
            return new Finding(
                ProblemKind.Busy,
                $"the database is busy: {evidence}",
                "Optimize the statements, or send fewer. A larger pool "
                    + (cores > 0 ? "will not help." : "helps only if the database has more cores than that.")
            );
        var idle = symptoms.IdleShare;
        return new Finding(
            ProblemKind.Pool,
            $"the pool is too small with {Servers}, and the database has spare capacity: {evidence}"
                + (idle >= 0.5 ? $" Transactions are idle for {Percent(idle)} of their time." : ""),
            pool.Steering is null
                ? "Raise pool_size, or set it to auto."
                : "The pool is sized automatically. SHOW POOL_SIZES shows whether it has reached its limit."
        );
    }

    /// <summary>The application with most servers and the top statement, as far as they are known.</summary>
    private string Users(string? statement)
    {
        var most = _holders.GroupBy(holder => holder.Application).MaxBy(same => same.Count());
        return (most is { Key.Length: > 0 } ? $" {most.Key} holds {Plural.Of(most.Count(), "connection")}." : "")
            + (statement is null ? "" : $" The top statement is {Quoted(statement)}.");
    }
}
