using System.Numerics;
using Dcp.Server.Config;
using Dcp.Server.Pools;
using Dcp.Server.Targets;
using Row = System.Collections.Generic.Dictionary<string, string>;

namespace Dcp.Server.Takeover;

/// <summary>
/// Shares the limits with the old process: counts its servers for <see cref="OldServerSlots"/>, and passes its share
/// on to an <see cref="OldProcessLimiter"/>. One caller at a time.
/// </summary>
internal sealed class OldProcessMonitor(
    int processId,
    string version,
    IOldProcessConsole console,
    OldProcessLimiter limiter,
    TimeProvider clock
)
{
    private static readonly TimeSpan s_minInterval = TimeSpan.FromMilliseconds(100);

    /// <summary>Keeps the share of the time that both processes spend on thousands of rows small.</summary>
    private static readonly TimeSpan s_intervalPerRow = TimeSpan.FromMilliseconds(0.5);

    /// <summary>Most servers arrive within this time, so no limit is exceeded before.</summary>
    private static readonly TimeSpan s_transferTime = TimeSpan.FromMilliseconds(500);

    /// <summary>The number of counts since each old pool has had room for the server that it wants.</summary>
    private Dictionary<Pool, int> _countsWithRoom = [];
    private Dictionary<Pool, OldShare> _shares = [];
    private volatile OldPool[] _pools = [];
    private readonly OldStallReader _stalls = new(console, clock);
    private bool _hasPredecessor = true;
    private bool _hasFrontends = true;
    private TimeSpan _countInterval = s_minInterval;
    private long _countedAt;

    internal int ProcessId => processId;

    internal OldServerSlots Slots { get; } = new(clock);

    /// <summary>The pools of the old process and its predecessors at the last count. Any thread.</summary>
    internal IReadOnlyList<OldPool> Pools => _pools;

    internal async Task CountAsync(PoolSet pools)
    {
        Slots.BeginCount();
        _pools = [.. await ReadPoolsAsync(pools), await ReadFrontendsAsync(), .. await ReadPredecessorsAsync()];
        Dictionary<Pool, OldServers> counts = [];
        foreach (var old in _pools.Where(old => old.Database.Length > 0))
        {
            // The pool of a standby has its own size, but the limits of its database.
            if (FindPool(pools, old.Database, old.User) is { } pool)
                counts[pool] = counts
                    .GetValueOrDefault(pool)
                    .Plus(
                        pool.Database.Name == old.Database ? old.Servers : new(old.Servers.Open, 0, old.Servers.Wanted)
                    );
        }

        _shares = Slots.EndCount(pools.All, counts);
        _countsWithRoom = counts
            .Keys.Where(pool =>
                Slots.IsGrowing(pool) && !pool.Constraints.IsPaused && !OldServerSlots.IsOverLimit(pool)
            )
            .ToDictionary(pool => pool, pool => _countsWithRoom.GetValueOrDefault(pool) + 1);
    }

    internal async Task CountIfDueAsync(PoolSet pools)
    {
        if (clock.GetElapsedTime(_countedAt) < _countInterval)
            return;
        await CountAsync(pools);
        _countedAt = clock.GetTimestamp();
        await limiter.SetIdleTimeoutAsync(pools, Slots.IsContended);

        // Before that, a lower size would close servers that are about to be handed over.
        if (Slots.MayExceedLimits)
            limiter.SendShares(_shares);
        await RetryLoginsAsync();
    }

    /// <summary>
    /// Divides the limits and lists the problem until the exit, even if the old process freezes. It needs no console,
    /// and runs next to the counts.
    /// </summary>
    /// <param name="handoverTime">The old process is no problem for this long.</param>
    internal async Task WatchAsync(PoolSet pools, Task exit, TimeSpan handoverTime)
    {
        var startedAt = clock.GetTimestamp();
        OldProcessReporter reporter = new(pools.Log);
        while (true)
        {
            await exit.WaitAsync(s_transferTime, clock).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            if (exit.IsCompleted)
                break;
            Slots.MayExceedLimits = true;
            Slots.Apply();
            if (clock.GetElapsedTime(startedAt) >= handoverTime)
                reporter.Report(Pools, Slots);
        }

        await ReleaseAsync();
        reporter.Report([], Slots);

        // The last servers to arrive may exceed a limit, and close only when they come back.
        do await Task.Delay(TimeSpan.FromSeconds(1), clock);
        while (pools.All.Any(OldServerSlots.IsOverLimit));
        pools.OldServerSlots = null;
    }

    /// <summary>
    /// Makes the old process log in again where it now has room. After the database has refused it, it would wait for
    /// up to server_login_retry. It ends that wait when a host is set to ready, even if it already was.
    /// </summary>
    private async Task RetryLoginsAsync()
    {
        // The clients may wait for another reason, so the attempts get rarer.
        var due = _countsWithRoom.Where(pair => BitOperations.IsPow2(pair.Value));
        foreach (var database in due.Select(pair => pair.Key.Database).Distinct())
        {
            if (
                database.Targets?.States.FirstOrDefault(target =>
                    target is { AdminState: AdminState.Ready, IsAvailable: true }
                ) is
                { } host
            )
                await console.TryRunAsync($"SET TARGET {TargetName.Format(database.Name, host.Name)} STATE ready");
        }
    }

    /// <summary>Frees all slots, because the old process has exited.</summary>
    private async Task ReleaseAsync()
    {
        _pools = [];
        Dictionary<Pool, OldServers> none = [];
        Slots.EndCount([], none);
        await Task.Delay(s_minInterval, clock);
        Slots.EndCount([], none);
    }

    private async Task<List<OldPool>> ReadPoolsAsync(PoolSet pools)
    {
        var servers = await console.RunAsync("SHOW SERVERS");
        var rows = await console.RunAsync("SHOW DCP_POOLS");
        _countInterval = s_minInterval + ((servers.Count + rows.Count) * s_intervalPerRow);
        _stalls.OnServersListed(servers);
        var serversByPool = servers.ToLookup(GetName);
        List<OldPool> found = [];
        foreach (var row in rows.Where(row => row["database"] != DcpConfig.ConsoleDatabase))
        {
            var name = GetName(row);
            var clientCount = OldPool.GetNumber(row, "cl_active") + OldPool.GetNumber(row, "cl_waiting");
            if (clientCount == 0 && !serversByPool.Contains(name))
                continue;
            var settings = FindPool(pools, name.Database, name.User)?.Settings ?? pools.Registry.Settings;
            var listeningCount = serversByPool[name].Count(server => server["state"] == "listening");
            var counted = OldPool.CountServers(row, listeningCount, settings);
            var isStalled = await _stalls.IsStalledAsync(row, serversByPool[name], counted.Unpinned);
            found.Add(
                new OldPool(
                    processId,
                    version,
                    name.Database,
                    name.User,
                    clientCount,
                    counted with
                    {
                        IsStalled = isStalled,
                    }
                )
            );
        }

        return found;

        static LoginName GetName(Row row) => new(row["database"], row["user"]);
    }

    private async Task<OldPool> ReadFrontendsAsync()
    {
        var rows = _hasFrontends ? await console.RunAsync("SHOW FRONTENDS") : [];
        _hasFrontends = rows.Count > 0;
        return new OldPool(processId, version, "", "", rows.Sum(row => OldPool.GetNumber(row, "sessions")), default);
    }

    private async Task<IEnumerable<OldPool>> ReadPredecessorsAsync()
    {
        var rows = _hasPredecessor ? await console.RunAsync("SHOW OLD_POOLS") : [];
        _hasPredecessor = rows.Count > 0;
        return rows.Select(OldPool.Parse);
    }

    /// <summary>The pool that answers for an old one. The pools of standbys are named <c>database@host</c>.</summary>
    private static Pool? FindPool(PoolSet pools, string name, string user)
    {
        var registry = pools.Registry;
        if (name.LastIndexOf('@') is > 0 and var end && registry.Find(name) is null)
            name = name[..end];
        return registry.FindOrCreate(name) is { } found ? pools.GetOrCreate(found, user) : null;
    }
}
