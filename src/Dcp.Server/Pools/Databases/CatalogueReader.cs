using System.Buffers.Binary;
using System.Security.Cryptography;
using System.Text;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>
/// Keeps a copy of a database's catalogue up to date: asks what is new, fetches those rows, and connects them. One
/// reading at a time, on the reactor of its server. Large catalogues are connected on another thread. A database that
/// cannot tell what is new, such as CockroachDB or YugabyteDB, is asked for all rows each time.
/// </summary>
internal sealed class CatalogueReader
{
    /// <summary>Limit of rows that are read while a client waits for the first server, or on an event loop.</summary>
    private const int Few = 3000;

    /// <summary>Transactions can only be compared if fewer than half of all numbers lie between them.</summary>
    private const long LongestGap = 1_000_000_000;

    /// <summary>With these settings, CockroachDB shows the catalogue of another database or of the past.</summary>
    private static readonly string[] s_elsewhere = ["database", FollowerReads.Setting];

    private SchemaRows _rows = new();

    /// <summary>The oldest transaction whose changes the rows may lack; null before the first reading.</summary>
    private long? _since;

    /// <summary>The primary that the rows are from. Another one may count its transactions differently.</summary>
    private string? _origin;
    private Catalogue? _last;

    /// <summary>Null unless the rows are known to be those of one state of the catalogue.</summary>
    private CatalogueVersion? _version;

    /// <summary>The number of readings in a row that have failed.</summary>
    private int _failures;

    /// <summary>The hash of the last answer with all rows; null while only changes are read.</summary>
    private UInt128? _whole;

    /// <summary>The least pause between two routine readings, as a multiple of the time that one takes.</summary>
    internal int Pause => _whole is null ? 1 : 20;

    /// <summary>The least pause after failed readings: none after the first, then 1 s, doubling up to 64 s.</summary>
    internal TimeSpan Backoff => _failures < 2 ? TimeSpan.Zero : TimeSpan.FromSeconds(1 << Math.Min(_failures - 2, 6));

    /// <summary>The last result, if the database confirms it. That is much cheaper than a reading.</summary>
    internal async Task<Catalogue?> TryConfirmAsync(ServerConnection server, Declarations declarations) =>
        _version is not null && _last?.Declarations == declarations && await _version.IsCurrentAsync(server)
            ? Keep(_last)
            : null;

    /// <summary>Reads what has changed. Null after a failure that is retried, or if the reading is put off.</summary>
    /// <param name="isFirst">A client waits for the server.</param>
    internal async Task<Catalogue?> ReadAsync(ServerConnection server, Declarations declarations, bool isFirst)
    {
        _version = null;
        if (!server.IsUsable)
            return Refused(server, server.Loss, declarations);

        if (!server.Dialect.HasNativeCatalog || _whole is not null)
            return await ReadWholeAsync(server, declarations, isFirst);

        // These classes of errors say that the query is not supported or not allowed, so they will come again.
        var news = await AskAsync(server, SchemaQuestion.News(_since));
        if (news.Error?.SqlState is ['4', '2', ..] or ['0', 'A', ..] && server.IsUsable)
            return await ReadWholeAsync(server, declarations, isFirst);

        if (news is not { Error: null, Rows: [[_, { } oldest, var origin, var version, var snapshot], .. var counts] })
            return Refused(server, news.Error, declarations);

        var now = SchemaQuestion.Number(oldest);
        if (now < _since && server.Pool.Database.Main is not null)
            return _last is null ? null : Keep(_last);

        var isOther =
            now < _since
            || now - _since > LongestGap
            || (origin is not null && _origin is not null && origin != _origin);
        var parts = SchemaQuestion.Parts.Select(part => Count(part, counts)).ToArray();
        if (isFirst && parts.Sum(part => part.All) > Few)
            return null;

        if (isOther)
            (_rows, _since) = (new SchemaRows(), null);

        var (builtIns, refusal) = await BuiltInsAsync(server, version);
        if (builtIns is null)
            return Refused(server, refusal, declarations);

        var (hasChanged, error) = await UpdateAsync(server, parts);
        if (error is not null)
            return Refused(server, error, declarations);

        (_since, _origin) = (now, origin ?? _origin);
        if (Array.TrueForAll(parts, one => _rows.CountOf(one.Part.Kind) <= one.All))
        {
            var checksum = counts.Sum(row => SchemaQuestion.Number(row[^1]));
            _version = new CatalogueVersion(server, snapshot, checksum);
        }

        if (!hasChanged && !isOther && _last is { Graph: not null } && _last.Declarations == declarations)
            return Keep(_last);

        var graph = await ComputeAsync(_rows.Count, () => new SchemaGraph(_rows, builtIns, declarations));
        return Keep(new Catalogue(graph, builtIns, declarations));
    }

    /// <summary>
    /// The major version in server_version: <c>14.23 (Debian ...)</c>, <c>19beta2</c>, <c>20devel</c>.
    /// </summary>
    internal static int MajorVersion(string text)
    {
        var end = text.AsSpan().IndexOfAnyExceptInRange('0', '9');
        return int.TryParse(end < 0 ? text : text.AsSpan(0, end), out var version) ? version : 0;
    }

    /// <summary>Runs a query about the catalogue, and leaves no transaction open.</summary>
    internal static async Task<ServerAnswer> AskAsync(ServerConnection server, string sql)
    {
        // A database in SQL_ASCII refuses to send a text that is not valid in the client's encoding.
        var encoding = server.WelcomeValue("server_encoding") == "SQL_ASCII" ? "SQL_ASCII" : "UTF8";
        sql = server.Dialect.HasNativeCatalog ? $"SET LOCAL client_encoding='{encoding}';{sql}" : sql;
        var answer = await ServerQuery.AskAsync(
            server,
            server.InRecovery == true ? TargetRole.ForStandby(sql) : sql,
            limit: server.HasServed ? TimeSpan.Zero : null
        );
        if (server is { IsQuiet: true, Replies.Status: not TransactionStatus.Idle })
            await ServerQuery.RunAsync(server, answer.Error is null ? "COMMIT" : "ROLLBACK");

        return answer;
    }

    private static bool HasSqlBodies(ServerConnection server) =>
        MajorVersion(server.WelcomeValue("server_version") ?? "") >= 14;

    /// <param name="variant">Tells databases apart that report the same version.</param>
    private static async Task<(BuiltIns? BuiltIns, ErrorFields? Error)> BuiltInsAsync(
        ServerConnection server,
        string? variant
    )
    {
        var version = $"{server.WelcomeValue("server_version")} {variant}";
        var versions = server.Pool.Set.BuiltIns;
        if (versions.TryGetValue(version, out var known))
            return (known, null);

        var own = await AskAsync(
            server,
            server.Dialect.HasNativeCatalog ? SchemaQuestion.BuiltIns : CockroachSchema.BuiltIns
        );
        return (own.Error is null ? versions[version] = new BuiltIns(own.Rows) : null, own.Error);
    }

    /// <summary>A hash of these rows in any order.</summary>
    private static UInt128 HashOf(List<string?[]> rows) =>
        rows.Aggregate(UInt128.Zero, (sum, row) =>
            unchecked(
                sum
                + BinaryPrimitives.ReadUInt128LittleEndian(
                    SHA256.HashData(Encoding.UTF8.GetBytes(string.Join('\0', row)))
                )
            )
        );

    private static Task<T> ComputeAsync<T>(int rows, Func<T> work) =>
        rows <= Few ? Task.FromResult(work()) : Task.Run(work);

    private static Task<bool> ComputeAsync(int rows, Action work) => ComputeAsync(rows, () =>
        {
            work();
            return true;
        });

    private static (SchemaQuestion.Part Part, int All, int Changed) Count(
        SchemaQuestion.Part part,
        List<string?[]> counts
    ) =>
        counts.Find(row => row is [[var kind], ..] && kind == part.Kind) is [_, var all, var changed, _]
            ? (part, (int)SchemaQuestion.Number(all), (int)SchemaQuestion.Number(changed))
            : (part, 0, 0);

    /// <summary>Fetches all rows, and connects them if they differ from the last ones.</summary>
    private async Task<Catalogue?> ReadWholeAsync(ServerConnection server, Declarations declarations, bool isFirst)
    {
        var isEmulated = !server.Dialect.HasNativeCatalog;
        if (isEmulated && await Cleaning.ResetSettingsAsync(server, s_elsewhere) is { } error)
            return Refused(server, error, declarations);

        var size = isFirst ? await AskAsync(server, CockroachSchema.Size) : new ServerAnswer();
        if (size.Error is not null)
            return Refused(server, size.Error, declarations);

        if (int.TryParse(size.Value, out var relations) && relations > Few)
            return null;

        var variant = isEmulated ? $"CockroachDB {server.WelcomeValue("crdb_version")}" : null;
        var (builtIns, refusal) = await BuiltInsAsync(server, variant);
        if (builtIns is null)
            return Refused(server, refusal, declarations);

        var answer = await AskAsync(
            server,
            isEmulated ? CockroachSchema.Rows : SchemaQuestion.Rows(SchemaQuestion.Parts, null, HasSqlBodies(server))
        );
        if (answer.Error is not null)
            return Refused(server, answer.Error, declarations);

        var weight = answer.Rows.Count + (answer.Bytes >> 8);
        var before = _whole;
        (_whole, _rows) = (await ComputeAsync(weight, () => HashOf(answer.Rows)), new SchemaRows());
        if (_whole == before && _last is { Graph: not null } && _last.Declarations == declarations)
            return Keep(_last with { BuiltIns = builtIns });

        var graph = await ComputeAsync(weight, () =>
        {
            SchemaRows rows = new();
            rows.Add(isEmulated ? CockroachSchema.Translate(answer.Rows) : answer.Rows);
            return new SchemaGraph(rows, builtIns, declarations);
        });
        return Keep(new Catalogue(graph, builtIns, declarations));
    }

    /// <summary>Fetches the changed rows, and drops those that are gone.</summary>
    private async Task<(bool HasChanged, ErrorFields? Error)> UpdateAsync(
        ServerConnection server,
        (SchemaQuestion.Part Part, int All, int Changed)[] parts
    )
    {
        SchemaQuestion.Part[] changed =
        [
            .. from one in parts where (_since is null ? one.All : one.Changed) > 0 select one.Part,
        ];
        if (changed.Length > 0)
        {
            var answer = await AskAsync(server, SchemaQuestion.Rows(changed, _since, HasSqlBodies(server)));
            if (answer.Error is not null)
                return (false, answer.Error);

            await ComputeAsync(answer.Rows.Count + (answer.Bytes >> 8), () => _rows.Add(answer.Rows));
        }

        SchemaQuestion.Part[] shrunk =
        [
            .. from one in parts where HasShrunk(one.Part, one.All, one.Changed) select one.Part,
        ];
        if (shrunk.Length == 0)
            return (changed.Length > 0, null);

        var ids = await AskAsync(server, SchemaQuestion.Ids(shrunk));
        if (ids.Error is null)
            await ComputeAsync(_rows.Count, () => _rows.Retain(shrunk, ids.Rows));

        return (true, ids.Error);
    }

    /// <summary>
    /// Rows of this part are gone. While a large part changes, that is put off: its new rows were counted before they
    /// were fetched, and a row too many only adds doubt.
    /// </summary>
    private bool HasShrunk(SchemaQuestion.Part part, int all, int changed) =>
        _rows.CountOf(part.Kind) - all > (changed > 0 && all > Few ? Few : 0);

    /// <summary>
    /// If the catalogue cannot be read, any name may have any effect. A lost server, a timeout or a conflict may be
    /// chance, and is retried once. A lock is retried for seven seconds.
    /// </summary>
    private Catalogue? Refused(ServerConnection server, ErrorFields? error, Declarations declarations)
    {
        var retries = error?.SqlState switch
        {
            SqlState.LockNotAvailable => 4,
            SqlState.QueryCanceled or SqlState.SerializationFailure => 1,
            _ => server.IsUsable ? 0 : 1,
        };
        if (++_failures <= retries)
            return null;

        if (_last is null or { Graph: not null })
            server.Pool.Set.Log.CatalogueUnknown(server.LogName, error?.Message ?? "unexpected response");

        return Keep(new Catalogue(null, null, declarations));
    }

    private Catalogue Keep(Catalogue read)
    {
        var isNew = read != _last;
        _last = read;
        if (read.Graph is not null)
            _failures = 0;

        return read with
        {
            IsNew = isNew,
        };
    }
}

/// <summary>The result of a reading.</summary>
/// <param name="Graph">Null if there is no catalogue to go by. Then every statement is in doubt.</param>
internal sealed record Catalogue(SchemaGraph? Graph, BuiltIns? BuiltIns, Declarations Declarations)
{
    /// <summary>The result differs from the one before.</summary>
    internal bool IsNew { get; init; }

    /// <param name="absent">Names that clients have called before this reading, and that may be no functions.</param>
    internal KnownNames NamesWith(IReadOnlySet<ulong> absent, CustomNames custom) =>
        Graph is not null
            ? new KnownNames(Graph, BuiltIns!, absent, Declarations.RoutesReads, custom)
            : KnownNames.Unread(custom);
}
