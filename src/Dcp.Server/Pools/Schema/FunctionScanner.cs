using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Looks for custom settings in the functions that no refresh has seen. No query lists these settings, so a session
/// would lose one whose name is unknown. A scan runs on the caller's server, which is in sync. Any thread.
/// </summary>
internal sealed class FunctionScanner(SchemaCache cache, SchemaLoader loader)
{
    /// <summary>The least pause after a failed scan, as a multiple of the time that it took.</summary>
    private const int PauseFactor = 20;

    private static readonly TimeSpan s_minPause = TimeSpan.FromSeconds(1);

    /// <summary>The least pause after a scan that has cost a server, or has found no memory.</summary>
    private static readonly TimeSpan s_minLongPause = TimeSpan.FromMinutes(1);

    /// <summary>The scan of all functions, which stands in for the catalog until that is read; else null.</summary>
    private Task<Scan?>? _fullScan;

    /// <summary>The last scan of the functions that the catalog lacks.</summary>
    private volatile Scan? _lastScan;

    /// <summary>Null unless scans are suspended, or the next one will show whether they work again.</summary>
    private volatile Pause? _pause;
    private volatile bool _hasLastScanFailed;

    /// <summary>The reason why scans fail; null if they do not.</summary>
    internal ErrorFields? Error => _pause?.Error;

    /// <summary>Registers the settings that a new server's login may have made, within the time limit.</summary>
    /// <returns>False if the scan has cost the server. The next login then does without one.</returns>
    internal async Task<bool> ScanAtLoginAsync(ServerConnection server, TimeSpan timeout)
    {
        var wasUsable = server.IsUsable;
        var startedAt = server.Reactor.Clock.GetTimestamp();
        await ScanAsync(server, cache.Effects, [], new SharedDeadline(server.Reactor.Clock, timeout));
        server.ScanTime += server.Reactor.Clock.GetElapsedTime(startedAt);
        return server.IsUsable || !wasUsable;
    }

    /// <summary>Registers the settings that a client's transaction may have made.</summary>
    /// <param name="calledKeys">The functions that were unknown when the client called them.</param>
    /// <returns>Their effects that no probe would show.</returns>
    internal async Task<StateEffects> ScanAfterCallsAsync(ServerConnection server, ulong[] calledKeys)
    {
        var known = cache.Effects;
        var scan = await ScanAsync(server, known, calledKeys, loginDeadline: null);
        var effects = StateEffects.None;
        foreach (var key in calledKeys)
        {
            var knownEffects = (known.Find(key) ?? loader.BuiltIns.Find(key))?.Effects;

            // A client keeps its server if a function that it has called cannot be read at the moment.
            effects |= scan is null
                ? knownEffects ?? StateEffects.UnknownSettingName
                : scan.HiddenEffects.GetValueOrDefault(key) | (knownEffects ?? default);
        }

        return effects & SchemaCache.HiddenEffects;
    }

    /// <summary>Functions may have changed since the last scan.</summary>
    internal void Invalidate()
    {
        Volatile.Write(ref _fullScan, null);
        if (_lastScan?.Schema != cache.Effects)
            _lastScan = null;
    }

    /// <param name="error">The reason why the refresh has no catalog; null if it has one.</param>
    internal void OnRefreshed(ErrorFields? error)
    {
        if (error is null)
            OnSuccess();
        else if (!IsCostly(error) && _pause is { WaitsForRefresh: true } pause)
            _pause = pause with { WaitsForRefresh = false };
    }

    /// <summary>The failure has cost the server, or all the memory that a read may use.</summary>
    private static bool IsCostly(ErrorFields error) => error.IsFatal || error == CatalogMemory.FullError;

    /// <summary>Null if the task has none in time.</summary>
    private static async Task<Scan?> WaitAsync(Task<Scan?> scan, ServerConnection server, SharedDeadline? deadline)
    {
        if (deadline is null || scan.IsCompleted)
            return await scan;

        TaskCompletionSource<Scan?> timeout = new();
        var timer = server.Reactor.Schedule(deadline.Remaining, () => timeout.SetResult(null));
        var first = await Task.WhenAny(scan, timeout.Task);
        timer.Cancel();
        return await first;
    }

    /// <summary>Null if the functions cannot be read at the moment.</summary>
    /// <param name="loginDeadline">Null for a client's server.</param>
    private async Task<Scan?> ScanAsync(
        ServerConnection server,
        SchemaEffects known,
        ulong[] calledKeys,
        SharedDeadline? loginDeadline
    )
    {
        if (!known.HasCatalog)
            return await ScanAllAsync(server, known, loginDeadline);

        var last = _lastScan is { } lastScan && lastScan.Schema == known ? lastScan : null;
        if (last is not null && calledKeys.Length > 0 && calledKeys.All(last.CalledKeys.Contains))
            return last;

        var scan = await TryReadAsync(server, known, calledKeys, loginDeadline);
        if (scan is not null)
            _lastScan = scan;

        return scan;
    }

    /// <summary>Reading the source of all functions may take seconds, so callers share one read.</summary>
    private async Task<Scan?> ScanAllAsync(ServerConnection server, SchemaEffects known, SharedDeadline? loginDeadline)
    {
        TaskCompletionSource<Scan?> read = new(TaskCreationOptions.RunContinuationsAsynchronously);
        while (Interlocked.CompareExchange(ref _fullScan, read.Task, null) is { } sharedRead)
        {
            var sharedScan = await WaitAsync(sharedRead, server, loginDeadline);
            if (sharedScan is not null || !sharedRead.IsCompleted || loginDeadline is { IsExpired: true })
                return sharedScan;
        }

        Scan? scan = null;
        try
        {
            return scan = await TryReadAsync(server, known, [], loginDeadline);
        }
        finally
        {
            if (scan is null)
                _ = Interlocked.CompareExchange(ref _fullScan, null, read.Task);

            read.SetResult(scan);
        }
    }

    /// <summary>Reads the functions unless scans are suspended, and suspends them if that keeps failing.</summary>
    private async Task<Scan?> TryReadAsync(
        ServerConnection server,
        SchemaEffects known,
        ulong[] calledKeys,
        SharedDeadline? loginDeadline
    )
    {
        var reactor = server.Reactor;
        var startedAt = reactor.Clock.GetTimestamp();
        await ServerQuery.ReadNotificationsAsync(server);
        if (!server.IsUsable || _pause?.Prevents(isLogin: loginDeadline is not null, startedAt) == true)
            return null;

        var (scan, error) = await ReadAsync(server, known, calledKeys, loginDeadline);
        if (error is null)
        {
            OnSuccess();
        }
        else if (IsCostly(error) || _hasLastScanFailed)
        {
            var now = reactor.Clock.GetTimestamp();
            var minPause = reactor.ToClockTicks(IsCostly(error) ? s_minLongPause : s_minPause);
            _pause = new(error, now + Math.Max(minPause, (now - startedAt) * PauseFactor), IsCostly(error));
        }

        _hasLastScanFailed = error is not null;
        cache.UpdateProblem(server);
        return scan;
    }

    private void OnSuccess()
    {
        _pause = null;
        _hasLastScanFailed = false;
    }

    /// <summary>A database that refuses the query counts as having no functions.</summary>
    private async Task<(Scan? Scan, ErrorFields? Error)> ReadAsync(
        ServerConnection server,
        SchemaEffects known,
        ulong[] calledKeys,
        SharedDeadline? deadline
    )
    {
        // A refresh serves all clients, so it may use more than a scan.
        CatalogMemory memory = new(server.Pool.PoolSet.Memory, MemoryUse.LargeRequest);
        SchemaRows rows = new();
        SchemaRowParser parser = new();
        try
        {
            var sql = (known.HasCatalog ? loader.ChangedFunctionsSql : null)
                ?? CatalogQueries.SelectRows(CatalogQueries.FunctionParts, null, CatalogReader.HasSqlBodies(server));
            var error = await CatalogReader.ReadAsync(server, sql, Analyze, deadline);
            if (error is not (null or { SqlState: ['4', '2', ..] or ['0', 'A', ..], IsFatal: false }))
                return (null, error);

            if (error is null && !known.HasCatalog)
            {
                sql = CatalogQueries.SelectRows(CatalogQueries.SetConfigParts, null, hasSqlBodies: false);
                if (await CatalogReader.ReadAsync(server, sql, Analyze, deadline) is { } failure && IsCostly(failure))
                    return (null, failure);
            }

            Scan? scan = null;
            var declarations = SchemaCache.GetDeclarations(server.Pool.Database.Config);
            error = await CatalogReader.ComputeAsync(rows.Count, () =>
            {
                SchemaGraph graph = new(rows, loader.BuiltIns, declarations, bytes =>
                    memory.Reserve(rows.SizeInBytes + bytes)
                );
                scan = Summarize(rows, graph, known, calledKeys);
            });
            return (scan, error);
        }
        finally
        {
            memory.Set(0);
        }

        void Analyze(List<string?[]> batch, bool isLast)
        {
            rows.Add(batch, parser);
            memory.Reserve(CatalogReader.GetBytesInUse(rows, parser, isLast));
        }
    }

    /// <summary>Registers the functions' settings, and keeps only what later callers ask for.</summary>
    private Scan Summarize(SchemaRows rows, SchemaGraph graph, SchemaEffects known, ulong[] calledKeys)
    {
        foreach (var name in graph.Effects.Values.SelectMany(effect => effect.Settings))
            cache.CustomSettings.AddFromFunction(name);

        foreach (var key in rows.Functions.SelectMany(function => function.UsedNames))
        {
            if (known.Find(key) is { } effect && (effect.Effects & SchemaCache.HiddenEffects) != 0)
                graph.AddEffect(graph.Effects, key, effect);
        }

        var earlierKeys = _lastScan is { } last && last.Schema == known ? last.CalledKeys : [];
        return new(
            known,
            [.. calledKeys, .. earlierKeys.Where(graph.Effects.ContainsKey)],
            graph
                .Effects.Where(entry => (entry.Value.Effects & SchemaCache.HiddenEffects) != 0)
                .ToDictionary(entry => entry.Key, entry => entry.Value.Effects)
        );
    }

    /// <summary>The functions that a schema lacks, as read after calls of these names.</summary>
    /// <param name="HiddenEffects">The names that have any of <see cref="SchemaCache.HiddenEffects"/>.</param>
    private sealed record Scan(
        SchemaEffects Schema,
        HashSet<ulong> CalledKeys,
        Dictionary<ulong, StateEffects> HiddenEffects
    );

    /// <summary>The time without scans after a failure. A refresh that reads the catalog ends it.</summary>
    /// <param name="WaitsForRefresh">
    /// Another scan could disconnect or stall a client, so clients also wait until a refresh has not failed that way.
    /// </param>
    private sealed record Pause(ErrorFields Error, long EndsAt, bool WaitsForRefresh)
    {
        /// <summary>Only logins have a time limit, so a timeout says nothing about a client's scan.</summary>
        internal bool Prevents(bool isLogin, long now) =>
            isLogin ? now < EndsAt : Error != ServerQuery.TimeoutError && (now < EndsAt || WaitsForRefresh);
    }
}
