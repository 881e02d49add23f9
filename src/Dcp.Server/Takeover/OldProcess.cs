using System.Collections.Concurrent;
using System.Net;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Sql;

namespace Dcp.Server.Takeover;

/// <summary>
/// Keeps the operator's decisions in force on the process that this one has taken over, which may keep some clients for
/// days. It uses that process's console, and a process passes each command on to its own predecessor.
/// Pauses are mirrored. The old process cannot load a newer configuration, so its clients of a
/// database that has moved are evicted: they finish their transactions, are disconnected, and connect to this process.
/// Any thread.
/// </summary>
/// <param name="console">For commands that return at once.</param>
/// <param name="pauseConsole">For PAUSE, which waits. RESUME or KILL on the other console ends that wait.</param>
internal sealed class OldProcess(
    OldProcessMonitor monitor,
    OldProcessConsole console,
    OldProcessConsole pauseConsole,
    TimeProvider clock
) : IDisposable
{
    /// <summary>The time that an eviction leaves for open transactions.</summary>
    internal static readonly TimeSpan EvictionGrace = TimeSpan.FromSeconds(10);

    /// <summary>The response to EVICT if no client of the database is left.</summary>
    internal const string EvictedTag = "EVICT DONE";

    /// <summary>The response to EVICT while clients wait for their turn in the takeover.</summary>
    internal const string TransferringTag = "EVICT TRANSFERRING";

    /// <summary>The deadline of an eviction that waits for nothing.</summary>
    private const long AtOnce = long.MinValue;

    /// <summary>
    /// A pause keeps sessions from moving, so they get this long, unless the operator gives a command.
    /// </summary>
    private static readonly TimeSpan s_handoverTime = TimeSpan.FromSeconds(3);

    private static readonly TimeSpan s_idleInterval = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan s_busyInterval = TimeSpan.FromMilliseconds(50);

    private readonly SemaphoreSlim _wakeUp = new(0);
    private readonly ConcurrentQueue<string> _commands = new();
    private readonly ConcurrentQueue<(string Database, TimeSpan Grace)> _evictionRequests = new();

    /// <summary>The databases whose PAUSE has returned.</summary>
    private readonly ConcurrentDictionary<string, bool> _drained = new();
    private readonly ConcurrentDictionary<string, bool> _requestedNames = new();
    private readonly ConcurrentDictionary<string, long> _evictionTickets = new();
    private readonly Dictionary<string, long> _evictAt = [];
    private readonly HashSet<string> _evicted = [];
    private Task _pauseTask = Task.CompletedTask;
    private Task? _runTask;

    /// <summary>This process's configuration at the takeover.</summary>
    private DcpConfig? _firstConfig;
    private volatile Round _lastRound = new(0, [], clock.GetTimestamp());
    private long _lastTicket;

    internal int ProcessId => monitor.ProcessId;

    internal OldProcessMonitor Monitor => monitor;

    /// <summary>The node's shares of cluster-wide limits, at the time when the old process left the group.</summary>
    internal ConcurrentDictionary<string, int> ClusterShares { get; } = new();

    internal bool HasExited => _runTask is { IsCompleted: true };

    internal bool IsUnresponsive =>
        !HasExited && clock.GetElapsedTime(_lastRound.EndedAt) > TransferLink.ResponseTimeout;

    /// <summary>Counts the old process's servers, before this process opens any.</summary>
    internal Task ShareLimitsAsync(PoolSet pools)
    {
        pools.OldServerSlots = monitor.Slots;
        return monitor.CountAsync(pools);
    }

    /// <param name="movedDatabases">The databases that have moved with the takeover itself.</param>
    /// <param name="linkClosed">Completes when the takeover's channel has closed.</param>
    /// <param name="handoverBegun">Completes when the old process has given up its idle servers.</param>
    internal void Start(PoolSet pools, IEnumerable<string> movedDatabases, Task linkClosed, Task handoverBegun)
    {
        _firstConfig = pools.Registry.Config;
        foreach (var name in movedDatabases)
            Evict(name, EvictionGrace);
        console.SetTimeout(TimeSpan.Zero);
        pauseConsole.SetTimeout(TimeSpan.Zero);
        _lastRound = new Round(0, [], clock.GetTimestamp());
        _runTask = Task.WhenAll(pools.Log.WatchAsync(RunAsync(pools, handoverBegun), "takeover"), linkClosed);
        _ = pools.Log.WatchAsync(monitor.WatchAsync(pools, _runTask, s_handoverTime), "takeover");
    }

    /// <summary>Queues a command that returns at once.</summary>
    internal void Forward(string command) => _commands.Enqueue(command);

    /// <summary>Runs one step of a DRAIN there. False while it has clients of the address, or is silent.</summary>
    /// <param name="timeLeft">Zero disconnects all those clients.</param>
    internal async Task<bool> TryDrainAsync(IPAddress address, TimeSpan timeLeft)
    {
        try
        {
            var command = $"DRAIN \"{address} {Math.Ceiling(timeLeft.TotalMilliseconds)} NOWAIT\"";
            var result = await Task.Run(() => console.TryQueryAsync(command)).WaitAsync(s_idleInterval, clock);
            return result is null or { Tag: "DRAIN 0" };
        }
        catch (TimeoutException)
        {
            return false;
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            // The process has exited.
            return true;
        }
    }

    /// <summary>Queues the eviction of a database's clients; an empty name stands for all databases.</summary>
    internal void Evict(string database, TimeSpan grace)
    {
        _requestedNames[database] = true;
        _evictionRequests.Enqueue((database, grace));
    }

    /// <summary>
    /// The old process's servers of this database must not be used here. It still hands them over, because an eviction
    /// leaves them open for its clients' resets.
    /// </summary>
    internal bool HasObsoleteServers(Database database) =>
        _requestedNames.ContainsKey("") || _requestedNames.ContainsKey(database.Name) || HasChanged(database);

    /// <summary>Runs one step of an EVICT there. False while it has clients of the database.</summary>
    internal bool TryEvict(string database)
    {
        var ticket = _evictionTickets.GetOrAdd(database, _ =>
        {
            Evict(database, EvictionGrace);
            return Synchronize();
        });
        return HasApplied(ticket, database, includesPause: false);
    }

    /// <summary>Applies this process's state and all queued work now. Returns a ticket for the result.</summary>
    internal long Synchronize()
    {
        var ticket = Interlocked.Increment(ref _lastTicket);
        _wakeUp.Release();
        return ticket;
    }

    /// <summary>The old process has the state of that ticket, and no client is left that is to be evicted.</summary>
    /// <param name="database">The database that matters; empty for all.</param>
    /// <param name="includesPause">A pause must also be complete.</param>
    internal bool HasApplied(long ticket, string database, bool includesPause) =>
        HasExited
        || (
            _lastRound is var round
            && round.Ticket >= ticket
            && !round.Pending.Any(item =>
                (database.Length == 0 || item.Key == database) && (includesPause || item.Value == Goal.Evicted)
            )
        );

    /// <summary>
    /// Ends the old process, because no command could reach its clients after this process has exited.
    /// </summary>
    internal async Task ShutDownAsync()
    {
        Forward("SHUTDOWN");
        Synchronize();
        await (_runTask ?? Task.CompletedTask)
            .WaitAsync(s_idleInterval, clock)
            .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    public void Dispose()
    {
        console.Dispose();
        pauseConsole.Dispose();
        _wakeUp.Dispose();
    }

    /// <summary>Counts the old servers until the next round is due, or the operator gives a command.</summary>
    private async Task CountUntilNextRoundAsync(PoolSet pools, TimeSpan delay)
    {
        var startedAt = clock.GetTimestamp();
        do
        {
            // On this console, so that it cannot overtake the operator's own SET TARGET.
            await monitor.CountIfDueAsync(pools);
        } while (!await _wakeUp.WaitAsync(s_busyInterval) && clock.GetElapsedTime(startedAt) < delay);
    }

    private async Task RunAsync(PoolSet pools, Task handoverBegun)
    {
        try
        {
            await handoverBegun;
            await CountUntilNextRoundAsync(pools, s_handoverTime);
            await DisconnectOtherConsolesAsync();
            while (true)
            {
                await RunRoundAsync(pools);
                await CountUntilNextRoundAsync(pools, _lastRound.Pending.Count > 0 ? TimeSpan.Zero : s_idleInterval);
            }
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            // One of the processes is exiting. If the old one stays after all, it counts as unresponsive.
        }
    }

    /// <summary>Their commands and results would cover only the clients that are left there.</summary>
    private async Task DisconnectOtherConsolesAsync()
    {
        foreach (var row in await console.RunAsync("SHOW CLIENTS"))
        {
            if (row["database"] == DcpConfig.ConsoleDatabase && !OldProcessConsole.IsOwnName(row["application_name"]))
                await console.TryRunAsync($"KILL_CLIENT {row["id"]}");
        }
    }

    private async Task RunRoundAsync(PoolSet pools)
    {
        var ticket = Volatile.Read(ref _lastTicket);

        // These fail only for a database or a host that the old process does not know.
        while (_commands.TryDequeue(out var command))
            await console.TryRunAsync(command);

        var isPauseIdle = _pauseTask.IsCompleted;
        var pausedByName = (await console.RunAsync("SHOW DATABASES"))
            .Where(row => row["name"] != DcpConfig.ConsoleDatabase && !_evicted.Contains(row["name"]))
            .ToDictionary(row => row["name"], row => row["paused"] == "1");
        while (_evictionRequests.TryDequeue(out var request))
        {
            IEnumerable<string> names = request.Database.Length == 0 ? pausedByName.Keys : [request.Database];
            foreach (var name in names.Where(pausedByName.ContainsKey))
                ScheduleEviction(name, request.Grace);
        }

        Dictionary<string, Goal> pending = [];
        foreach (var (name, isPaused) in pausedByName)
        {
            var goal = GetGoal(pools, name);
            if (!await TryReachAsync(name, goal, isPaused))
                pending[name] = goal;
        }

        _lastRound = new Round(ticket, pending, clock.GetTimestamp());
        if (isPauseIdle && pending.Count > 0)
            _pauseTask = PauseAsync(pending.Keys);
    }

    private Goal GetGoal(PoolSet pools, string name)
    {
        // A database of a wildcard entry must stay listed here, so that the next process learns of it.
        var database = pools.Registry.FindOrCreate(name);
        database?.UnusedSince = null;
        if (database is null || HasChanged(database))
            ScheduleEviction(name, EvictionGrace);
        return _evictAt.ContainsKey(name) ? Goal.Evicted
            : pools.IsAllPaused || database is { IsPaused: true } ? Goal.Paused
            : Goal.Running;
    }

    private bool HasChanged(Database database) =>
        _firstConfig!.FindDatabase(database.Name) is not { } entry || !database.Config.CanReuseServersOf(entry);

    private void ScheduleEviction(string name, TimeSpan grace) =>
        _evictAt[name] = Math.Min(_evictAt.GetValueOrDefault(name, long.MaxValue), GetDeadline(grace));

    private long GetDeadline(TimeSpan grace) =>
        grace == TimeSpan.Zero ? AtOnce : clock.GetTimestamp() + (long)(grace.TotalSeconds * clock.TimestampFrequency);

    /// <summary>False if the database has to be drained first.</summary>
    private async Task<bool> TryReachAsync(string name, Goal goal, bool isPaused)
    {
        if (!isPaused || goal == Goal.Running)
            _drained.TryRemove(name, out _);
        return goal switch
        {
            Goal.Running => !isPaused || await console.TryRunAsync($"RESUME {Quote.Identifier(name)}"),
            Goal.Paused => _drained.ContainsKey(name),
            _ => (_evictAt[name] == AtOnce || await TryDrainAsync(name) || clock.GetTimestamp() >= _evictAt[name])
                && await console.TryRunAsync($"KILL {Quote.Identifier(name)}")
                && _evicted.Add(name),
        };
    }

    /// <summary>True if a KILL would interrupt no client.</summary>
    private async Task<bool> TryDrainAsync(string name)
    {
        var tag = (await console.TryQueryAsync($"EVICT {Quote.Identifier(name)}"))?.Tag;
        if (tag == TransferringTag)
            _evictAt[name] = GetDeadline(EvictionGrace);
        return tag == EvictedTag;
    }

    /// <summary>Pauses by name, because a process that is handing over refuses to end a global pause.</summary>
    private async Task PauseAsync(IEnumerable<string> names)
    {
        try
        {
            foreach (var name in names.Where(name => _lastRound.Pending.GetValueOrDefault(name) == Goal.Paused))
            {
                if (await pauseConsole.TryRunAsync($"PAUSE {Quote.Identifier(name)}"))
                    _drained[name] = true;
            }
        }
        catch (Exception exception) when (exception is IOException or ObjectDisposedException)
        {
            // The next round notices the exit.
        }
    }

    private enum Goal
    {
        Running,
        Paused,
        Evicted,
    }

    /// <param name="Pending">The databases that have not reached their goal.</param>
    private sealed record Round(long Ticket, Dictionary<string, Goal> Pending, long EndedAt);
}
