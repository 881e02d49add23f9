using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// The statements of one connection on their way to PostgreSQL: counted, put in words that mean there what they mean on
/// CockroachDB, refused where CockroachDB refuses them, and made to fail at a rate. One that is to fail is replaced by
/// one that PostgreSQL cannot parse, so that the transaction is where an error leaves it.
/// </summary>
internal sealed partial class FakeStatementRewriter(FakeNode node)
{
    /// <summary>A query that fails as COMMIT does outside a transaction block.</summary>
    internal const string NoTransaction = "dcp_stand_in_idle";

    private const string Retry = "dcp_stand_in_retry";
    private const string Discard = "dcp_stand_in_discard";
    private const string History = "dcp_stand_in_history";
    private const string Internals = "dcp_stand_in_internals";
    private const string Channels = "dcp_stand_in_channels";
    private const string Function = "dcp_stand_in_function";
    private const string Unmovable = "dcp_stand_in_unmovable";
    private const string Temporary = "dcp_stand_in_temporary";
    private const string Locks = "dcp_stand_in_locks";
    private const string Versions = "dcp_stand_in_versions";
    private const string Tracing = "dcp_stand_in_tracing";
    private const string Authorization = "dcp_stand_in_authorization";

    private static readonly Dictionary<string, (string State, string Message)> s_errors = new()
    {
        [Retry] = (
            "40001",
            "restart transaction: TransactionRetryWithProtoRefreshError: TransactionRetryError: retry txn (RETRY_SERIALIZABLE)"
        ),
        [Discard] = ("25006", "cannot execute DISCARD ALL in a read-only transaction"),
        // Issue 124150.
        [History] = ("42601", "AS OF SYSTEM TIME specified with READ WRITE mode"),
        // Release notes of 26.1.
        [Internals] = ("42501", "Access to crdb_internal and system is restricted."),
        // Issue 41522.
        [Channels] = ("0A000", "unimplemented: this syntax"),
        [Function] = ("42883", "unknown function: pg_listening_channels()"),
        // Issue 46260.
        [Temporary] = ("0A000", "temporary tables are only supported experimentally"),
        // logic_test/cluster_locks.
        [Locks] = ("42501", "user does not have VIEWACTIVITY or VIEWACTIVITYREDACTED privilege"),
        // Rows have no transaction ids, so age() has nothing to compare.
        [Versions] = ("42703", "column \"xmin\" does not exist"),
        [Unmovable] = ("25000", "cannot serialize session with temporary schemas"),
        // "Online schema changes", on autocommit_before_ddl.
        [NoTransaction] = ("25P01", "there is no transaction in progress"),
        // Only its own statement, SET TRACING, changes it (vars.go).
        [Tracing] = ("55P02", "parameter \"tracing\" cannot be changed"),
        // The grammar has only SET SESSION AUTHORIZATION DEFAULT.
        [Authorization] = ("42601", "at or near \"authorization\": syntax error"),
    };

    private readonly FakeVersion _version = node.Cluster.Version;

    /// <summary>The name under which the session was given away; null: it was not.</summary>
    internal string? ExportedSession { get; private set; }

    /// <summary>The name of a session that takes the place of this one; null: there is none.</summary>
    internal string? ImportedSession { get; set; }

    private bool _readsHistory;
    private bool _hasTemporary;
    private bool _hasCreatedTemporary;
    private bool _canReadInternals = !node.Cluster.Version.RestrictsInternals;

    internal ReadOnlyMemory<byte> Rewrite(char type, ReadOnlyMemory<byte> message)
    {
        switch (type)
        {
            case 'Q':
                var sql = FakeMessages.ReadText(message.Span, 5);
                node.Metrics.RecordStatement(sql);
                if (ShouldFail() && !EndsTransaction(sql))
                    return FakeMessages.Create('Q', Retry);
                var translated = Rewrite(sql);
                return translated == sql ? message : FakeMessages.Create('Q', translated);
            case 'P':
                return Parse(message);
            case 'B':
                Track(BoundSettingRegex().Matches(Encoding.Latin1.GetString(message.Span)));
                return message;
            case 'E':
                return ShouldFail()
                    ? FakeMessages.Create('P', (byte[])[.. "\0"u8, .. Encoding.ASCII.GetBytes(Retry), 0, 0, 0])
                    : message;
            default:
                return message;
        }
    }

    /// <summary>PostgreSQL's error for a statement that was replaced becomes the one that was meant.</summary>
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

        if (match.Value == Retry)
            node.Metrics.RecordRestart();
        var (state, output) = s_errors[match.Value];
        return FakeMessages.Error("ERROR", state, output);
    }

    private string? GetLocalResult(string sql) =>
        sql.Trim().TrimEnd(';').ToUpperInvariant() switch
        {
            "SHOW LOCALITY" => node.Locality,
            "SHOW SERVER_VERSION" => FakeParameters.PostgresVersion(_version),
            "SELECT VERSION()" => FakeParameters.GetVersionText(_version),
            "SELECT EXTRACT(EPOCH FROM STATEMENT_TIMESTAMP() - FOLLOWER_READ_TIMESTAMP())" =>
                node.Cluster.Options.FollowerAge.TotalSeconds.ToString(CultureInfo.InvariantCulture),
            _ => null,
        };

    private ReadOnlyMemory<byte> Parse(ReadOnlyMemory<byte> message)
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
        GetLocalResult(sql) is { } result
            ? $"SELECT '{result}'::text"
            : GetRejection(sql) ?? RewriteMigration(sql) ?? FakeSettings.Rewrite(_version, RewriteCatalogQuery(sql));

    /// <summary>CockroachDB keeps defaults of arguments as texts, and old versions have empty tables.</summary>
    private string RewriteCatalogQuery(string sql) =>
        TableRegex()
            .Replace(
                sql.Replace("proargdefaults::text", "pg_get_expr(proargdefaults,0)", StringComparison.Ordinal),
                match =>
                    match.Groups["name"].Value == "pg_trigger" && _version.ListsTriggers
                        ? match.Value
                        : $"(SELECT * FROM {match.Value} WHERE false) AS {match.Groups["name"].Value}"
            );

    /// <summary>
    /// A session in CockroachDB's own form (session_state.go) is a name here: the connection to PostgreSQL, which has
    /// all of it, is handed over.
    /// </summary>
    private string? RewriteMigration(string sql)
    {
        if (sql.Contains("crdb_internal.serialize_session()", StringComparison.Ordinal))
        {
            ExportedSession = Convert.ToHexString(Guid.NewGuid().ToByteArray());
            return $"SELECT '{ExportedSession}'::text";
        }

        if (DeserializedRegex().Match(sql) is not { Success: true } match)
            return null;
        ImportedSession = match.Groups["name"].Value;
        return "SELECT true";
    }

    private string? GetRejection(string sql)
    {
        if (node.Cluster.Options.FailsDiscardAll && sql.Contains("DISCARD ALL", StringComparison.OrdinalIgnoreCase))
            return Discard;
        if (ResetsAllRegex().IsMatch(sql))
        {
            if (_readsHistory && !_version.ResetsHistory)
                return History;
            (_readsHistory, _hasTemporary, _canReadInternals) = (false, false, !_version.RestrictsInternals);
        }

        Track(SettingRegex().Matches(sql));
        return ChannelRegex().IsMatch(sql) ? Channels
            : ChangesTracingRegex().IsMatch(sql) ? Tracing
            : ResetsAuthorizationRegex().IsMatch(sql) ? Authorization
            : sql.Contains("pg_listening_channels", StringComparison.Ordinal) ? Function
            : _version.ListsLocks && sql.Contains("pg_locks", StringComparison.Ordinal) ? Locks
            : RowVersionsRegex().IsMatch(sql) ? Versions
            : !_canReadInternals && sql.Contains("crdb_internal.", StringComparison.Ordinal) ? Internals
            : MakesTemporaryRegex().IsMatch(sql) && !(_hasCreatedTemporary = _hasTemporary) ? Temporary
            : _hasCreatedTemporary && sql.Contains("serialize_session()", StringComparison.Ordinal) ? Unmovable
            : null;
    }

    /// <summary>Notes the settings that decide what is refused.</summary>
    private void Track(MatchCollection changes)
    {
        foreach (Match match in changes)
        {
            var isOn = match.Groups["value"].Value.ToUpperInvariant() is "ON" or "TRUE" or "'ON'";
            switch (match.Groups["name"].Value)
            {
                case FakeSettings.FollowerReads:
                    _readsHistory = isOn;
                    break;
                case FakeSettings.TemporaryTables:
                    _hasTemporary = isOn;
                    break;
                case FakeSettings.UnsafeInternals when _version.HasUnsafeInternalsSetting:
                    _canReadInternals = isOn;
                    break;
            }
        }
    }

    // Rolling back never has to be done again.
    private static bool EndsTransaction(string sql) =>
        sql.TrimStart().StartsWith("rollback", StringComparison.OrdinalIgnoreCase);

    private bool ShouldFail() => node.Cluster.RetryRate is > 0 and var rate && Random.Shared.NextDouble() < rate;

    [GeneratedRegex(@"crdb_internal\.deserialize_session\(decode\('(?<name>\w+)','hex'\)\)")]
    private static partial Regex DeserializedRegex();

    [GeneratedRegex(@"(?<=from\s+)(?:pg_catalog\.)?(?<name>pg_trigger|pg_locks)\b", RegexOptions.IgnoreCase)]
    private static partial Regex TableRegex();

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
    private static partial Regex ChannelRegex();

    [GeneratedRegex(@"(?<=^|;)\s*create\s+temp(?:orary)?\b", RegexOptions.IgnoreCase)]
    private static partial Regex MakesTemporaryRegex();
}
