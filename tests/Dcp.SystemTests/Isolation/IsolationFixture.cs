using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// One pooler whose clients share one server, and two databases that are alike: one behind the pooler, one for the
/// twins that are connected directly.
/// </summary>
public sealed class IsolationFixture(PostgresFixture postgres) : IAsyncLifetime
{
    /// <summary>The number of clients per user that stay connected and would see leaked state.</summary>
    private const int LongLivedClientCount = 4;

    private const int MaxReportedFailures = 3;

    private static readonly Lock s_rolesLock = new();

    /// <summary>Roles belong to the whole server, so only the first fixture creates them.</summary>
    private static Task? s_roleCreation;

    private readonly Dictionary<string, List<TwinClient>> _longLivedClients = [];
    private readonly Dictionary<string, ObservedSession> _freshSessions = [];
    private readonly Dictionary<string, Stack<RawClient>> _idleDirectClients = [];
    private string _pooledDatabase = "";
    private string _directDatabase = "";
    private PoolerProcess? _pooler;
    private SplittingRelay? _relay;
    private RawClient? _console;
    private IsolationFixture? _fixtureWithoutImplicitCalls;
    private int _drainedFindingCount;

    /// <summary>The test schema lacks <see cref="ShopSchema.ImplicitCallObjectsSql"/>.</summary>
    private bool _omitsImplicitCalls;

    /// <summary>Number of custom settings with a fresh name so far.</summary>
    public int CustomNameCount { get; private set; }

    /// <summary>The end of the pooler's log.</summary>
    internal string LogTail =>
        string.Join('\n', (_pooler?.Log ?? "").TrimEnd().Split('\n').TakeLast(6).Select(line => $"    {line}"));

    public async ValueTask InitializeAsync()
    {
        lock (s_rolesLock)
            s_roleCreation ??= RunOnServerAsync(ShopSchema.FormatRolesSql(Users.Trust));
        await s_roleCreation;
        _directDatabase = await postgres.CreateDatabaseAsync();
        await using (var admin = await postgres.ConnectAsync(_directDatabase, Users.Admin))
            await admin.ExecuteAsync(ShopSchema.Sql + (_omitsImplicitCalls ? "" : ShopSchema.ImplicitCallObjectsSql));

        // A copy, so that both databases have the same OIDs.
        _pooledDatabase = $"{_directDatabase}_pooled";
        await RunOnServerAsync($"create database {_pooledDatabase} template {_directDatabase}");
        foreach (var database in (string[])[_pooledDatabase, _directDatabase])
            await ChangeDirectlyAsync($"grant create on database {database} to public");
        foreach (var user in (string[])[Users.Admin, Users.Trust])
        {
            using var client = await RawClient.LogInAsync(postgres.Port, _directDatabase, user);
            _freshSessions[user] = await ObservedSession.CaptureAsync(client, 0);
        }

        if (ConnectionPath.IsDirect)
            return;

        var config = PoolerConfig.For(
            postgres.Server,
            ("pool_mode", ConnectionPath.PoolMode),
            ("default_pool_size", ConnectionPath.GetPoolSize(1)),
            ("query_wait_timeout", 20),
            (PoolerConfig.AuditDelaySetting, 0),
            ("ignore_startup_parameters", "")
        );
        // Only one of the two fixtures splits responses, so that both split and whole responses are covered.
        if (!_omitsImplicitCalls)
        {
            _relay ??= new SplittingRelay(postgres.Port);
            config.Databases["*"] = $"host=127.0.0.1 port={_relay.Port}";
        }

        _pooler = await DcpProcess.StartAsync(config);
        _console = await RawClient.LogInAsync(_pooler.Port, "pgbouncer", Users.Admin);
    }

    public async ValueTask DisposeAsync()
    {
        await using var relay = _relay;
        await using var plainFixture = _fixtureWithoutImplicitCalls;
        foreach (var twinClient in _longLivedClients.Values.SelectMany(items => items))
            await twinClient.DisposeAsync();
        foreach (var client in _idleDirectClients.Values.SelectMany(items => items))
            client.Dispose();
        _console?.Dispose();
        if (_pooler is not null)
            await _pooler.DisposeAsync();
    }

    /// <summary>Creates a fixture that only this vector uses.</summary>
    internal static async Task<IsolationFixture> CreateAsync(PostgresFixture postgres, LeakVector vector)
    {
        IsolationFixture fixture = new(postgres) { _omitsImplicitCalls = !vector.IsImplicitCall };
        await fixture.InitializeAsync();
        await fixture.WaitForSchemaAsync();
        return fixture;
    }

    /// <summary>Frees the disk space of a disposed fixture.</summary>
    internal async Task DropDatabasesAsync()
    {
        foreach (var database in (string[])[_pooledDatabase, _directDatabase])
            await RunOnServerAsync($"drop database {database} with (force)");
    }

    /// <summary>The fixture for a leak vector: if possible, one on which plain statements count as harmless.</summary>
    internal async Task<IsolationFixture> GetForVectorAsync(LeakVector vector)
    {
        if (vector.IsImplicitCall)
            return this;
        _fixtureWithoutImplicitCalls ??= await CreateAsync(postgres, vector);
        await _fixtureWithoutImplicitCalls.WaitForSchemaAsync();
        return _fixtureWithoutImplicitCalls;
    }

    /// <summary>Runs cases of a vector. Returns a description of the failures; empty if there are none.</summary>
    internal async Task<string> RunCasesAsync(LeakVector vector, int firstCase, int count)
    {
        SortedDictionary<int, string> failures = [];
        for (var number = firstCase; number < firstCase + count; number++)
        {
            if (await new IsolationCase(this, vector, number).RunAsync() is { Length: > 0 } failure)
                failures[number] = failure;
        }

        var findings = string.Join('\n', DrainAuditFindings());
        return failures.Count == 0 && findings.Length == 0
            ? ""
            : $"{vector}: {failures.Count} of {count} cases failed: {string.Join(", ", failures.Keys)}\n\n{string.Join('\n', failures.Values.Take(MaxReportedFailures))}{findings}";
    }

    private async Task RunOnServerAsync(string sql)
    {
        await using var admin = await postgres.ConnectAsync("postgres", Users.Admin);
        await admin.ExecuteAsync(sql);
    }

    /// <summary>Waits until the pooler has read the catalog, so that a plain query needs no probe.</summary>
    private async Task WaitForSchemaAsync()
    {
        if (_console is null)
            return;
        using var client = await ConnectNewClientAsync(Users.Trust);
        await Eventually.MatchAsync(
            async () =>
            {
                var causesBefore = await _console.QueryAsync("SHOW STATE_CAUSES");
                // The second query waits for the probe after the first one.
                await client.QueryAsync("select id as probe from orders");
                await client.QueryAsync("select id as probe from orders");
                return (await _console.QueryAsync("SHOW STATE_CAUSES")).Except(causesBefore);
            },
            causes => !causes.Any(line => line.Contains("probe", StringComparison.Ordinal))
        );
    }

    /// <summary>
    /// The audit's findings since the last call. The audit resets what it finds, so clients may not notice those leaks.
    /// </summary>
    internal string[] DrainAuditFindings()
    {
        var items = (_pooler?.Log ?? "").Split('\n');
        string[] findings =
        [
            .. items
                .Where(line => line.Contains("the audit found", StringComparison.Ordinal))
                .Skip(_drainedFindingCount),
        ];
        _drainedFindingCount += findings.Length;
        return findings;
    }

    internal string NextCustomName() => $"app.fresh{++CustomNameCount}";

    /// <summary>A new client without a twin; its expected state is <see cref="GetFreshSession"/>.</summary>
    internal Task<RawClient> ConnectNewClientAsync(string user) =>
        RawClient.LogInAsync(_pooler?.Port ?? postgres.Port, _pooledDatabase, user);

    internal async Task<TwinClient> ConnectAsync(string user, params KeyValuePair<string, string>[] startup)
    {
        var key = $"{user} {string.Join(' ', startup)}";
        if (!_idleDirectClients.TryGetValue(key, out var idleDirect))
            _idleDirectClients[key] = idleDirect = [];
        return new(
            await RawClient.LogInAsync(_pooler?.Port ?? postgres.Port, _pooledDatabase, user, startup),
            idleDirect.TryPop(out var direct)
                ? direct
                : await RawClient.LogInAsync(postgres.Port, _directDatabase, user, startup),
            idleDirect.Push
        );
    }

    /// <summary>An existing client; some of them have changed their settings.</summary>
    internal async Task<TwinClient> GetLongLivedClientAsync(string user, int index)
    {
        if (!_longLivedClients.TryGetValue(user, out var items))
        {
            _longLivedClients[user] = items = [];
            for (var i = 0; i < LongLivedClientCount; i++)
                items.Add(
                    await ConnectAsync(
                        user,
                        i == 1
                            ?
                            [
                                new("options", "-c work_mem=6MB -c app.tenant=resident"),
                                new("application_name", "resident"),
                            ]
                            : []
                    )
                );
            await items[2].SendToBothAsync(Request.Query("set statement_timeout = '55555'"));
            await items[2].SendToBothAsync(Request.Query("set timezone = 'Europe/Oslo'"));
        }

        return items[index % LongLivedClientCount];
    }

    /// <summary>Changes both databases, bypassing the pooler.</summary>
    internal async Task ChangeDirectlyAsync(string sql)
    {
        foreach (var database in (string[])[_pooledDatabase, _directDatabase])
        {
            await using var admin = await postgres.ConnectAsync(database, Users.Admin);
            await admin.ExecuteAsync(sql);
        }
    }

    /// <summary>The session state directly after a login to the database itself.</summary>
    internal ObservedSession GetFreshSession(string user) => _freshSessions[user];

    /// <summary>A client keeps the server, because it has left state there that cannot be moved.</summary>
    internal async Task<bool> IsPinnedAsync() => _console is not null && await IsPinnedAsync(_console);

    internal static async Task<bool> IsPinnedAsync(RawClient console) =>
        (await console.QueryAsync("SHOW CLIENTS")).Any(line =>
            !line.EndsWith('|') && !line.EndsWith("|NULL", StringComparison.Ordinal)
        );

    /// <summary>
    /// Replaces the clients and the server connection, whose state cannot be trusted after a difference.
    /// </summary>
    internal async Task ReplaceConnectionsAsync()
    {
        foreach (var twinClient in _longLivedClients.Values.SelectMany(items => items))
            await twinClient.DisposeAsync();
        _longLivedClients.Clear();
        if (_console is not null)
            await _console.QueryAsync("RECONNECT");
    }
}
