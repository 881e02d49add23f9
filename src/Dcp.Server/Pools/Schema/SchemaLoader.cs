using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Keeps a copy of a database's catalog up to date: finds changed rows, fetches them, and builds the graph. One
/// refresh at a time, on the reactor of its server. Large graphs are built on another thread. A database that cannot
/// list its changes, such as CockroachDB or YugabyteDB, is asked for all rows each time.
/// </summary>
internal sealed class SchemaLoader
{
    /// <summary>
    /// Maximum number of rows that are read while a client waits for the first server, or on an event loop.
    /// </summary>
    private const int MaxInlineRows = 3000;

    /// <summary>With these settings, CockroachDB shows the catalog of another database or of the past.</summary>
    private static readonly string[] s_catalogRedirectSettings = ["database", FollowerReads.SettingName];

    private SchemaRows _rows = new();

    /// <summary>The oldest transaction whose changes the rows may lack; null before the first refresh.</summary>
    private long? _sinceXid;

    /// <summary>The primary that the rows are from. Another one may count its transactions differently.</summary>
    private string? _primaryId;
    private SchemaSnapshot? _lastSnapshot;

    /// <summary>Null unless the rows are known to be those of one state of the catalog.</summary>
    private SchemaVersion? _version;

    /// <summary>The number of refreshes in a row that have failed.</summary>
    private int _failureCount;

    /// <summary>The hash of the last response with all rows; null while only changes are read.</summary>
    private UInt128? _fullLoadHash;

    /// <summary>The query for the functions that the rows may lack; null unless changes can be listed.</summary>
    private volatile string? _changedFunctionsSql;

    /// <summary>The least pause between two routine refreshes, as a multiple of the time that one takes.</summary>
    internal int PauseFactor => _fullLoadHash is null ? 1 : 20;

    /// <summary>The error of the last refresh that failed.</summary>
    internal ErrorFields? LastError { get; private set; }

    /// <summary>The least pause after failed refreshes: none after the first, then 1 s, doubling up to 64 s.</summary>
    internal TimeSpan Backoff =>
        _failureCount < 2 ? TimeSpan.Zero : TimeSpan.FromSeconds(1 << Math.Min(_failureCount - 2, 6));

    /// <summary>The last snapshot, if the catalog is unchanged. Checking that is much cheaper than a refresh.</summary>
    internal async Task<SchemaSnapshot?> TryRevalidateAsync(
        ServerConnection server,
        FunctionDeclarations declarations
    ) =>
        _version is not null && _lastSnapshot?.Declarations == declarations && await _version.IsCurrentAsync(server)
            ? StoreSnapshot(_lastSnapshot)
            : null;

    /// <summary>The rights at the last refresh. Any thread.</summary>
    internal CancelRights CancelRights { get; private set; } = CancelRights.None;

    /// <summary>Reads what has changed. Null after a failure that is retried, or if the refresh is put off.</summary>
    /// <param name="isClientWaiting">A client waits for the server.</param>
    internal async Task<SchemaSnapshot?> LoadAsync(
        ServerConnection server,
        FunctionDeclarations declarations,
        bool isClientWaiting
    )
    {
        _version = null;
        if (!server.IsUsable)
            return HandleFailure(server, server.ConnectionLostError, declarations);

        if (!server.Dialect.HasNativeCatalog || _fullLoadHash is not null)
            return await LoadAllAsync(server, declarations, isClientWaiting);

        // These classes of errors say that the query is not supported or not allowed, so a retry would fail too.
        var summary = await QueryAsync(server, CatalogQueries.SelectChangeSummary(_sinceXid));
        CancelRights = new CancelRights(summary.Error is null ? summary.Rows : []);
        if (summary.Error?.SqlState is ['4', '2', ..] or ['0', 'A', ..] && server.IsUsable)
            return await LoadAllAsync(server, declarations, isClientWaiting);

        if (
            summary
            is not {
                Error: null,
                Rows: [[_, { } oldestXid, var primaryId, var versionVariant, var transactionSnapshot], .. var countRows]
            }
        )
            return HandleFailure(server, summary.Error, declarations);

        var xmin = CatalogQueries.ParseNumber(oldestXid);
        if (xmin < _sinceXid && server.Pool.Database.Parent is not null)
            return _lastSnapshot is null ? null : StoreSnapshot(_lastSnapshot);

        var needsFullReload =
            xmin < _sinceXid
            || xmin - _sinceXid > CatalogQueries.MaxXidDistance
            || (primaryId is not null && _primaryId is not null && primaryId != _primaryId);
        var partCounts = CatalogQueries.Parts.Select(part => GetRowCounts(part, countRows)).ToArray();
        if (isClientWaiting && partCounts.Sum(part => part.All) > MaxInlineRows)
            return null;

        if (needsFullReload)
            (_rows, _sinceXid) = (new SchemaRows(), null);

        var (builtIns, builtInsError) = await LoadBuiltInsAsync(server, versionVariant);
        if (builtIns is null)
            return HandleFailure(server, builtInsError, declarations);

        var (hasChanged, error) = await UpdateAsync(server, partCounts);
        if (error is not null)
            return HandleFailure(server, error, declarations);

        (_sinceXid, _primaryId) = (xmin, primaryId ?? _primaryId);
        if (Array.TrueForAll(partCounts, entry => _rows.CountRows(entry.Part.Kind) <= entry.All))
        {
            var checksum = countRows.Sum(row => CatalogQueries.ParseNumber(row[^1]));
            _version = new SchemaVersion(server, transactionSnapshot, checksum);
        }

        var isSame = !hasChanged && !needsFullReload && _lastSnapshot?.Declarations == declarations;
        var graph = (isSame ? _lastSnapshot!.Graph : null)
            ?? await ComputeAsync(_rows.Count, () => new SchemaGraph(_rows, builtIns, declarations));
        _changedFunctionsSql = CatalogQueries.SelectChangedFunctions(xmin, SupportsSqlBodies(server));
        return StoreSnapshot(new SchemaSnapshot(graph, builtIns, declarations));
    }

    /// <summary>
    /// Reads functions without recording them. Null if another attempt may succeed; a database that refuses the query
    /// counts as having none. Any thread.
    /// </summary>
    /// <param name="onlyChanged">Those that the last refresh had may be left out.</param>
    internal async Task<(SchemaRows Rows, SchemaGraph Graph)?> ReadFunctionsAsync(
        ServerConnection server,
        bool onlyChanged,
        FunctionDeclarations declarations
    )
    {
        var sql = (onlyChanged ? _changedFunctionsSql : null)
            ?? CatalogQueries.SelectRows(CatalogQueries.FunctionParts, null, SupportsSqlBodies(server));
        if (
            !server.IsUsable
            || await QueryAsync(server, sql)
                is not { Error: null or { SqlState: ['4', '2', ..] or ['0', 'A', ..] } } result
        )
            return null;

        if (!onlyChanged && result.Error is null)
            result.Rows.AddRange(
                (
                    await QueryAsync(
                        server,
                        CatalogQueries.SelectRows(CatalogQueries.SetConfigParts, null, hasSqlBodies: false)
                    )
                ).Rows
            );

        var builtIns = _lastSnapshot?.BuiltIns ?? BuiltIns.Minimal;
        return await ComputeAsync(result.Rows.Count + (result.ByteCount >> 8), () =>
        {
            SchemaRows rows = new();
            rows.Add(result.Rows);
            return (rows, new SchemaGraph(rows, builtIns, declarations));
        });
    }

    /// <summary>
    /// The major version in server_version: <c>14.23 (Debian ...)</c>, <c>19beta2</c>, <c>20devel</c>.
    /// </summary>
    internal static int ParseMajorVersion(string text)
    {
        var end = text.AsSpan().IndexOfAnyExceptInRange('0', '9');
        return int.TryParse(end < 0 ? text : text.AsSpan(0, end), out var version) ? version : 0;
    }

    /// <summary>Runs a query about the catalog, and leaves no transaction open.</summary>
    internal static async Task<ServerQueryResult> QueryAsync(ServerConnection server, string sql)
    {
        // A database in SQL_ASCII refuses to send a text that is not valid in the client's encoding.
        var encoding = server.GetLoginParameter("server_encoding") == "SQL_ASCII" ? "SQL_ASCII" : "UTF8";
        sql = server.Dialect.HasNativeCatalog ? $"SET LOCAL client_encoding='{encoding}';{sql}" : sql;
        var result = await ServerQuery.QueryAsync(
            server,
            server.InRecovery == true ? TargetRole.WrapForStandby(sql) : sql,
            timeout: server.HasServed ? TimeSpan.Zero : null
        );
        if (server is { CanRunQuery: true, Replies.Status: not TransactionStatus.Idle })
            await ServerQuery.RunAsync(server, result.Error is null ? "COMMIT" : "ROLLBACK");

        return result;
    }

    private static bool SupportsSqlBodies(ServerConnection server) =>
        ParseMajorVersion(server.GetLoginParameter("server_version") ?? "") >= 14;

    /// <param name="variant">Tells databases apart that report the same version.</param>
    private static async Task<(BuiltIns? BuiltIns, ErrorFields? Error)> LoadBuiltInsAsync(
        ServerConnection server,
        string? variant
    )
    {
        var version = $"{server.GetLoginParameter("server_version")} {variant}";
        var builtInsByVersion = server.Pool.PoolSet.BuiltInsByVersion;
        if (builtInsByVersion.TryGetValue(version, out var cached))
            return (cached, null);

        var result = await QueryAsync(
            server,
            server.Dialect.HasNativeCatalog ? CatalogQueries.SelectBuiltIns : CockroachCatalogQueries.SelectBuiltIns
        );
        return (result.Error is null ? builtInsByVersion[version] = new BuiltIns(result.Rows) : null, result.Error);
    }

    /// <summary>A hash of these rows in any order.</summary>
    private static UInt128 HashRows(List<string?[]> rows) =>
        rows.Aggregate(UInt128.Zero, (sum, row) =>
            unchecked(
                sum
                + BinaryPrimitives.ReadUInt128LittleEndian(
                    SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', row)))
                )
            )
        );

    private static Task<T> ComputeAsync<T>(int rowCount, Func<T> work) =>
        rowCount <= MaxInlineRows ? Task.FromResult(work()) : Task.Run(work);

    private static Task<bool> ComputeAsync(int rowCount, Action work) => ComputeAsync(rowCount, () =>
        {
            work();
            return true;
        });

    private static (CatalogQueries.Part Part, int All, int Changed) GetRowCounts(
        CatalogQueries.Part part,
        List<string?[]> countRows
    ) =>
        countRows.Find(row => row is [[var kind], ..] && kind == part.Kind) is [_, var all, var changed, _]
            ? (part, (int)CatalogQueries.ParseNumber(all), (int)CatalogQueries.ParseNumber(changed))
            : (part, 0, 0);

    /// <summary>Fetches all rows, and rebuilds the graph if they have changed.</summary>
    private async Task<SchemaSnapshot?> LoadAllAsync(
        ServerConnection server,
        FunctionDeclarations declarations,
        bool isClientWaiting
    )
    {
        var isEmulated = !server.Dialect.HasNativeCatalog;
        if (isEmulated && await ServerReset.ResetSettingsAsync(server, s_catalogRedirectSettings) is { } error)
            return HandleFailure(server, error, declarations);

        var countResult = isClientWaiting
            ? await QueryAsync(server, CockroachCatalogQueries.CountRelations)
            : new ServerQueryResult();
        if (countResult.Error is not null)
            return HandleFailure(server, countResult.Error, declarations);

        if (int.TryParse(countResult.FirstValue, out var relationCount) && relationCount > MaxInlineRows)
            return null;

        var variant = isEmulated ? $"CockroachDB {server.GetLoginParameter("crdb_version")}" : null;
        var (builtIns, builtInsError) = await LoadBuiltInsAsync(server, variant);
        if (builtIns is null)
            return HandleFailure(server, builtInsError, declarations);

        var result = await QueryAsync(
            server,
            isEmulated
                ? CockroachCatalogQueries.SelectAll
                : CatalogQueries.SelectRows(CatalogQueries.Parts, null, SupportsSqlBodies(server))
        );
        if (result.Error is not null)
            return HandleFailure(server, result.Error, declarations);

        var rowEquivalents = result.Rows.Count + (result.ByteCount >> 8);
        var previousHash = _fullLoadHash;
        (_fullLoadHash, _rows) = (await ComputeAsync(rowEquivalents, () => HashRows(result.Rows)), new SchemaRows());
        if (
            _fullLoadHash == previousHash
            && _lastSnapshot is { Graph: not null }
            && _lastSnapshot.Declarations == declarations
        )
            return StoreSnapshot(_lastSnapshot with { BuiltIns = builtIns });

        var graph = await ComputeAsync(rowEquivalents, () =>
        {
            SchemaRows rows = new();
            rows.Add(isEmulated ? CockroachCatalogQueries.Translate(result.Rows) : result.Rows);
            return new SchemaGraph(rows, builtIns, declarations);
        });
        return StoreSnapshot(new SchemaSnapshot(graph, builtIns, declarations));
    }

    /// <summary>Fetches the changed rows, and drops those that are gone.</summary>
    private async Task<(bool HasChanged, ErrorFields? Error)> UpdateAsync(
        ServerConnection server,
        (CatalogQueries.Part Part, int All, int Changed)[] partCounts
    )
    {
        CatalogQueries.Part[] changedParts =
        [
            .. from entry in partCounts where (_sinceXid is null ? entry.All : entry.Changed) > 0 select entry.Part,
        ];
        if (changedParts.Length > 0)
        {
            var result = await QueryAsync(
                server,
                CatalogQueries.SelectRows(changedParts, _sinceXid, SupportsSqlBodies(server))
            );
            if (result.Error is not null)
                return (false, result.Error);

            await ComputeAsync(result.Rows.Count + (result.ByteCount >> 8), () => _rows.Add(result.Rows));
        }

        CatalogQueries.Part[] shrunkParts =
        [
            .. from entry in partCounts where HasShrunk(entry.Part, entry.All, entry.Changed) select entry.Part,
        ];
        if (shrunkParts.Length == 0)
            return (changedParts.Length > 0, null);

        var idResult = await QueryAsync(server, CatalogQueries.SelectIds(shrunkParts));
        if (idResult.Error is null)
            await ComputeAsync(_rows.Count, () => _rows.RemoveMissing(shrunkParts, idResult.Rows));

        return (true, idResult.Error);
    }

    /// <summary>
    /// Rows of this part were deleted. A large part that is changing gets some tolerance: its rows were counted before
    /// they were fetched, and a stale row only makes the analysis more cautious.
    /// </summary>
    private bool HasShrunk(CatalogQueries.Part part, int totalCount, int changedCount) =>
        _rows.CountRows(part.Kind) - totalCount > (changedCount > 0 && totalCount > MaxInlineRows ? MaxInlineRows : 0);

    /// <summary>
    /// If the catalog cannot be read, any name may have any effect. A lost server, a timeout or a conflict may be
    /// transient, and is retried once. A lock timeout is retried for seven seconds.
    /// </summary>
    private SchemaSnapshot? HandleFailure(
        ServerConnection server,
        ErrorFields? error,
        FunctionDeclarations declarations
    )
    {
        LastError = error;
        var maxRetries = error?.SqlState switch
        {
            SqlState.LockNotAvailable => 4,
            SqlState.QueryCanceled or SqlState.SerializationFailure => 1,
            _ => server.IsUsable ? 0 : 1,
        };
        if (++_failureCount <= maxRetries)
            return null;

        if (_lastSnapshot is null or { Graph: not null })
            server.Pool.PoolSet.Log.SchemaLoadFailed(server.LogName, error?.Message ?? "unexpected response");

        return StoreSnapshot(new SchemaSnapshot(null, null, declarations));
    }

    private SchemaSnapshot StoreSnapshot(SchemaSnapshot snapshot)
    {
        var hasChanged = snapshot != _lastSnapshot;
        _lastSnapshot = snapshot;
        if (snapshot.Graph is not null)
            _failureCount = 0;

        return snapshot with
        {
            HasChanged = hasChanged,
        };
    }
}

/// <summary>The result of a refresh.</summary>
/// <param name="Graph">Null if the catalog could not be read. Every statement then has unknown effects.</param>
internal sealed record SchemaSnapshot(SchemaGraph? Graph, BuiltIns? BuiltIns, FunctionDeclarations Declarations)
{
    /// <summary>The result differs from the one before.</summary>
    internal bool HasChanged { get; init; }

    /// <param name="nonFunctions">Names that clients have called before this refresh, and that may not be
    /// functions.</param>
    internal SchemaEffects CreateEffects(IReadOnlySet<ulong> nonFunctions, CustomSettingNames customSettings) =>
        Graph is not null
            ? new SchemaEffects(Graph, BuiltIns!, nonFunctions, Declarations.RoutesReads, customSettings)
            : SchemaEffects.CreateUnknown(customSettings);
}
