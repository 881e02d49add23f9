using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Counts one connection's statements and translates them for PostgreSQL. Rejects those that CockroachDB rejects, and
/// injects retry errors. A statement that must fail is replaced by a marker that PostgreSQL cannot parse, so that the
/// transaction really fails.
/// </summary>
internal sealed partial class FakeStatementRewriter(FakeNode node)
{
    /// <summary>A query that fails as COMMIT does outside a transaction block.</summary>
    internal const string NoTransactionMarker = "dcp_stand_in_idle";

    /// <summary>A query that fails as AS OF SYSTEM TIME does in a transaction block.</summary>
    internal const string HistoricalMarker = "dcp_stand_in_timestamp";

    private const string RejectedMarker = "dcp_stand_in_rejected";
    private const string ThrottledMarker = "dcp_stand_in_throttled";
    private const string RetryMarker = "dcp_stand_in_retry";
    private const string DiscardMarker = "dcp_stand_in_discard";
    private const string FollowerReadResetMarker = "dcp_stand_in_history";
    private const string InternalsMarker = "dcp_stand_in_internals";
    private const string ListenNotifyMarker = "dcp_stand_in_channels";
    private const string UnknownFunctionMarker = "dcp_stand_in_function";
    private const string SerializeFailureMarker = "dcp_stand_in_unmovable";
    private const string TempTableMarker = "dcp_stand_in_temporary";
    private const string LocksMarker = "dcp_stand_in_locks";
    private const string RowVersionsMarker = "dcp_stand_in_versions";
    private const string TracingMarker = "dcp_stand_in_tracing";
    private const string AuthorizationMarker = "dcp_stand_in_authorization";

    private static readonly Dictionary<string, (string State, string Message)> s_errorsByMarker = new()
    {
        [RetryMarker] = (
            "40001",
            "restart transaction: TransactionRetryWithProtoRefreshError: TransactionRetryError: retry txn (RETRY_SERIALIZABLE)"
        ),
        [RejectedMarker] = ("0A000", "rejected by the test"),
        [ThrottledMarker] = ("XXC02", "the maximum number of concurrently open transactions has been reached"),
        [HistoricalMarker] = ("0A000", "inconsistent AS OF SYSTEM TIME timestamp"),
        [DiscardMarker] = ("25006", "cannot execute DISCARD ALL in a read-only transaction"),
        // Issue 124150.
        [FollowerReadResetMarker] = ("42601", "AS OF SYSTEM TIME specified with READ WRITE mode"),
        // Release notes of 26.1.
        [InternalsMarker] = ("42501", "Access to crdb_internal and system is restricted."),
        // Issue 41522.
        [ListenNotifyMarker] = ("0A000", "unimplemented: this syntax"),
        [UnknownFunctionMarker] = ("42883", "unknown function: pg_listening_channels()"),
        // Issue 46260.
        [TempTableMarker] = ("0A000", "temporary tables are only supported experimentally"),
        // logic_test/cluster_locks.
        [LocksMarker] = ("42501", "user does not have VIEWACTIVITY or VIEWACTIVITYREDACTED privilege"),
        // Rows have no transaction ids, so age() has nothing to compare.
        [RowVersionsMarker] = ("42703", "column \"xmin\" does not exist"),
        [SerializeFailureMarker] = ("25000", "cannot serialize session with temporary schemas"),
        // "Online schema changes", on autocommit_before_ddl.
        [NoTransactionMarker] = ("25P01", "there is no transaction in progress"),
        // Only its own statement, SET TRACING, changes it (vars.go).
        [TracingMarker] = ("55P02", "parameter \"tracing\" cannot be changed"),
        // The grammar has only SET SESSION AUTHORIZATION DEFAULT.
        [AuthorizationMarker] = ("42601", "at or near \"authorization\": syntax error"),
    };

    private readonly FakeVersion _version = node.Cluster.Version;

    /// <summary>The name under which the session was exported, or null.</summary>
    internal string? ExportedSessionName { get; private set; }

    /// <summary>The name of a session that takes the place of this one; null: there is none.</summary>
    internal string? ImportedSessionName { get; set; }

    private string _searchPathLiteral = "'public'";
    private bool _usesFollowerReads;
    private bool _allowsTempTables;
    private bool _hasCreatedTempTable;
    private bool _canReadInternals = !node.Cluster.Version.RestrictsInternals;

    internal ReadOnlyMemory<byte> Rewrite(char type, ReadOnlyMemory<byte> message)
    {
        switch (type)
        {
            case 'Q':
                var sql = FakeMessages.ReadText(message.Span, 5);
                node.Metrics.RecordStatement(sql);
                if (ShouldInjectRetryError() && !IsRollback(sql))
                    return FakeMessages.Create('Q', RetryMarker);
                var translated = Rewrite(sql);
                return translated == sql ? message : FakeMessages.Create('Q', translated);
            case 'P':
                return RewriteParse(message);
            case 'B':
                TrackSettings(BoundSettingRegex().Matches(Encoding.Latin1.GetString(message.Span)));
                return message;
            case 'E':
                return ShouldInjectRetryError()
                    ? FakeMessages.Create('P', (byte[])[.. "\0"u8, .. Encoding.ASCII.GetBytes(RetryMarker), 0, 0, 0])
                    : message;
            default:
                return message;
        }
    }

    /// <summary>Replaces PostgreSQL's syntax error for a marker with CockroachDB's error.</summary>
    internal ReadOnlyMemory<byte> RewriteError(ReadOnlyMemory<byte> message)
    {
        var text = Encoding.UTF8.GetString(message.Span);
        if (MarkerRegex().Match(text) is not { Success: true } match)
        {
            var restored = FakeSettings.RestoreName(text);
            return restored.Length == text.Length
                ? message
                : FakeMessages.Create('E', Encoding.UTF8.GetBytes(restored[5..]));
        }

        if (match.Value == RetryMarker)
            node.Metrics.RecordRestart();
        var (sqlState, errorText) = s_errorsByMarker[match.Value];
        return FakeMessages.CreateError("ERROR", sqlState, errorText);
    }

    private string? GetLocalResult(string sql) =>
        sql.Trim().TrimEnd(';').ToUpperInvariant() switch
        {
            "SHOW LOCALITY" => node.Locality,
            "SHOW SERVER_VERSION" => FakeParameters.GetPostgresVersion(_version),
            "SELECT VERSION()" => FakeParameters.GetVersionText(_version),
            "SELECT EXTRACT(EPOCH FROM STATEMENT_TIMESTAMP() - FOLLOWER_READ_TIMESTAMP())" =>
                node.Cluster.Options.FollowerReadAge.TotalSeconds.ToString(CultureInfo.InvariantCulture),
            _ => null,
        };

    private ReadOnlyMemory<byte> RewriteParse(ReadOnlyMemory<byte> message)
    {
        var name = FakeMessages.ReadText(message.Span, 5);
        var position = 5 + Encoding.UTF8.GetByteCount(name) + 1;
        var sql = FakeMessages.ReadText(message.Span, position);
        node.Metrics.RecordStatement(sql);
        var translated = Rewrite(sql);
        if (translated == sql)
            return message;
        ArrayBufferWriter<byte> body = new();
        body.Write(Encoding.UTF8.GetBytes($"{name}\0{translated}\0"));
        body.Write(message.Span[(position + Encoding.UTF8.GetByteCount(sql) + 1)..]);
        return FakeMessages.Create('P', body.WrittenSpan);
    }

    private string Rewrite(string sql) =>
        !node.Cluster.Options.Admit(node, sql) ? RejectedMarker
        : node.Cluster.Throttles(sql) ? ThrottledMarker
        : GetLocalResult(sql) is { } result ? $"SELECT '{result}'::text"
        : GetRejectionMarker(sql)
            ?? RewriteMigration(sql)
            ?? FakeSettings.Rewrite(_version, FakeCatalog.Rewrite(_version, BlockCatalog(RewriteWorkloadSql(sql))));

    /// <summary>Translates the workloads' SQL, except for computed columns and inverted indexes.</summary>
    private static string RewriteWorkloadSql(string sql) =>
        sql.StartsWith("CREATE TABLE", StringComparison.Ordinal)
            ? sql.Replace(" STRING", " TEXT", StringComparison.Ordinal)
            : sql.Replace("CREATE STATISTICS dcp_init FROM", "ANALYZE", StringComparison.Ordinal)
                .Replace(
                    "[SHOW STATISTICS FOR TABLE flights]",
                    "(SELECT count(*), now() FROM flights) AS s (row_count, created)",
                    StringComparison.Ordinal
                );

    private string BlockCatalog(string sql) =>
        _version.HasBlockingCatalog && node.Cluster.Options.CatalogBlockingTable is { } table
            ? RelationsTableRegex()
                .Replace(sql, $"(SELECT * FROM $0 WHERE NOT EXISTS(SELECT FROM {table} WHERE false)) AS pg_class")
            : sql;

    /// <summary>
    /// Imitates session serialization (session_state.go). The serialized form is only a name, under which the
    /// PostgreSQL connection itself is handed over.
    /// </summary>
    private string? RewriteMigration(string sql)
    {
        if (sql.Contains("crdb_internal.serialize_session()", StringComparison.Ordinal))
        {
            ExportedSessionName = Convert.ToHexStringLower(Guid.NewGuid().ToByteArray());
            return sql.Replace(
                "crdb_internal.serialize_session()",
                $"decode('{ExportedSessionName}','hex')",
                StringComparison.Ordinal
            );
        }

        if (SearchPathRegex().Match(sql) is { Success: true } searchPath)
            _searchPathLiteral = searchPath.Groups["literal"].Value;

        if (DeserializeSessionRegex().Match(sql) is not { Success: true } match)
            return null;
        ImportedSessionName = match.Groups["name"].Value;
        return _version.PreparesBeforeSettings ? $"{PrepareAgainSql};SELECT true" : "SELECT true";
    }

    /// <summary>Silently drops each statement of a PREPARE that fails under this connection's search_path.</summary>
    private string PrepareAgainSql =>
        $"""
            DO $import$ DECLARE one record; BEGIN
                PERFORM set_config('search_path', {_searchPathLiteral}, true);
                FOR one IN SELECT name, statement FROM pg_prepared_statements WHERE from_sql LOOP
                    EXECUTE format('DEALLOCATE %I', one.name);
                    BEGIN EXECUTE one.statement; EXCEPTION WHEN OTHERS THEN END;
                END LOOP;
            END $import$
            """;

    private string? GetRejectionMarker(string sql)
    {
        if (node.Cluster.Options.FailsDiscardAll && sql.Contains("DISCARD ALL", StringComparison.OrdinalIgnoreCase))
            return DiscardMarker;
        if (ResetsAllRegex().IsMatch(sql))
        {
            if (_usesFollowerReads && !_version.CanResetAllInFollowerReads)
                return FollowerReadResetMarker;
            (_usesFollowerReads, _allowsTempTables, _canReadInternals) = (false, false, !_version.RestrictsInternals);
        }

        TrackSettings(SettingRegex().Matches(sql));
        return ListenNotifyRegex().IsMatch(sql) ? ListenNotifyMarker
            : ChangesTracingRegex().IsMatch(sql) ? TracingMarker
            : ResetsAuthorizationRegex().IsMatch(sql) ? AuthorizationMarker
            : sql.Contains("pg_listening_channels", StringComparison.Ordinal) ? UnknownFunctionMarker
            : _version.ListsLocks && sql.Contains("pg_locks", StringComparison.Ordinal) ? LocksMarker
            : RowVersionsRegex().IsMatch(sql) ? RowVersionsMarker
            : !_canReadInternals && sql.Contains("crdb_internal.", StringComparison.Ordinal) ? InternalsMarker
            : CreateTempRegex().IsMatch(sql) && !(_hasCreatedTempTable = _allowsTempTables) ? TempTableMarker
            : _hasCreatedTempTable && sql.Contains("serialize_session()", StringComparison.Ordinal)
                ? SerializeFailureMarker
            : null;
    }

    /// <summary>Tracks the settings that determine which statements are rejected.</summary>
    private void TrackSettings(MatchCollection changes)
    {
        foreach (Match match in changes)
        {
            var isOn = match.Groups["value"].Value.ToUpperInvariant() is "ON" or "TRUE" or "'ON'";
            switch (match.Groups["name"].Value)
            {
                case FakeSettings.FollowerReadsName:
                    _usesFollowerReads = isOn;
                    break;
                case FakeSettings.TempTablesName:
                    _allowsTempTables = isOn;
                    break;
                case FakeSettings.UnsafeInternalsName when _version.HasUnsafeInternalsSetting:
                    _canReadInternals = isOn;
                    break;
            }
        }
    }

    // A rollback never gets a retry error.
    private static bool IsRollback(string sql) =>
        sql.TrimStart().StartsWith("rollback", StringComparison.OrdinalIgnoreCase);

    private bool ShouldInjectRetryError() =>
        node.Cluster.RetryErrorRate is > 0 and var rate && Random.Shared.NextDouble() < rate;

    [GeneratedRegex(@"crdb_internal\.deserialize_session\(decode\('(?<name>\w+)','hex'\)\)")]
    private static partial Regex DeserializeSessionRegex();

    [GeneratedRegex(@"set_config\('search_path',(?<literal>'(?:[^']|'')*'),false\)")]
    private static partial Regex SearchPathRegex();

    [GeneratedRegex(@"(?<=from\s+)(?:pg_catalog\.)?pg_class\b", RegexOptions.IgnoreCase)]
    private static partial Regex RelationsTableRegex();

    [GeneratedRegex(@"\bxmin\b|\btxid_current_snapshot\b")]
    private static partial Regex RowVersionsRegex();

    [GeneratedRegex("dcp_stand_in_[a-z]+")]
    private static partial Regex MarkerRegex();

    [GeneratedRegex(@"(?<=^|;)\s*(?:reset|discard)\s+all\b", RegexOptions.IgnoreCase)]
    private static partial Regex ResetsAllRegex();

    [GeneratedRegex(
        """(?<=^|;)\s*(?:re)?set\s+(?:session\s+)?"?(?<name>\w+)"?(?:\s*(?:=|\bto\b)\s*(?<value>[\w']+))?""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex SettingRegex();

    /// <summary>Two parameters of a Bind, each after its length.</summary>
    [GeneratedRegex(@"\0\0\0.(?<name>\w+)\0\0\0[\x02-\x05](?<value>\w+)")]
    private static partial Regex BoundSettingRegex();

    [GeneratedRegex(
        """(?:\breset\s+|\bset\s+local\s+|\bset_config\(\s*')"?tracing\b|\btracing"?\s*(?:=|to)\s*default\b""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex ChangesTracingRegex();

    [GeneratedRegex(@"(?<=^|;)\s*reset\s+session\s+authorization\b", RegexOptions.IgnoreCase)]
    private static partial Regex ResetsAuthorizationRegex();

    [GeneratedRegex(@"(?<=^|;)\s*(?:listen|notify)\b", RegexOptions.IgnoreCase)]
    private static partial Regex ListenNotifyRegex();

    [GeneratedRegex(@"(?<=^|;)\s*create\s+temp(?:orary)?\b", RegexOptions.IgnoreCase)]
    private static partial Regex CreateTempRegex();
}
