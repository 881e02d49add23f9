using System.Buffers;
using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;

namespace Dcp.SystemTests.Cockroach.StandIn;

/// <summary>
/// The statements of one connection on their way to PostgreSQL: counted, put in words that mean there what they mean on
/// CockroachDB, refused where CockroachDB refuses them, and made to fail at a rate. One that is to fail is replaced by
/// one that PostgreSQL cannot parse, so that the transaction is where an error leaves it.
/// </summary>
internal sealed partial class StandInStatements(StandInNode node)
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

    private readonly StandInVersion _version = node.Cluster.Version;

    /// <summary>The name under which the session was given away; null: it was not.</summary>
    internal string? Leaves { get; private set; }

    /// <summary>The name of a session that takes the place of this one; null: there is none.</summary>
    internal string? Arrives { get; set; }

    private bool _readsHistory;
    private bool _hasTemporary;
    private bool _hasMadeTemporary;
    private bool _sees = !node.Cluster.Version.ClosesInternals;

    internal ReadOnlyMemory<byte> Change(char type, ReadOnlyMemory<byte> message)
    {
        switch (type)
        {
            case 'Q':
                var sql = StandInMessages.Text(message.Span, 5);
                node.Metrics.Count(sql);
                if (MustFail() && !EndsTransaction(sql))
                    return StandInMessages.Make('Q', Retry);
                var meant = Change(sql);
                return meant == sql ? message : StandInMessages.Make('Q', meant);
            case 'P':
                return Parse(message);
            case 'B':
                Track(BoundSetting().Matches(Encoding.Latin1.GetString(message.Span)));
                return message;
            case 'E':
                return MustFail()
                    ? StandInMessages.Make('P', (byte[])[.. "\0"u8, .. Encoding.ASCII.GetBytes(Retry), 0, 0, 0])
                    : message;
            default:
                return message;
        }
    }

    /// <summary>PostgreSQL's error for a statement that was replaced becomes the one that was meant.</summary>
    internal ReadOnlyMemory<byte> ChangeError(ReadOnlyMemory<byte> message)
    {
        var text = Encoding.UTF8.GetString(message.Span);
        if (Marker().Match(text) is not { Success: true } match)
        {
            var restored = StandInSettings.Restore(text);
            return restored.Length == text.Length
                ? message
                : StandInMessages.Make('E', Encoding.UTF8.GetBytes(restored[5..]));
        }

        if (match.Value == Retry)
            node.Metrics.Restarted();
        var (state, said) = s_errors[match.Value];
        return StandInMessages.Error("ERROR", state, said);
    }

    private string? OwnAnswer(string sql) =>
        sql.Trim().TrimEnd(';').ToUpperInvariant() switch
        {
            "SHOW LOCALITY" => node.Locality,
            "SHOW SERVER_VERSION" => StandInParameters.PostgresVersion(_version),
            "SELECT VERSION()" => StandInParameters.NameOf(_version),
            "SELECT EXTRACT(EPOCH FROM STATEMENT_TIMESTAMP() - FOLLOWER_READ_TIMESTAMP())" =>
                node.Cluster.Options.FollowerAge.TotalSeconds.ToString(CultureInfo.InvariantCulture),
            _ => null,
        };

    private ReadOnlyMemory<byte> Parse(ReadOnlyMemory<byte> message)
    {
        var name = StandInMessages.Text(message.Span, 5);
        var at = 5 + Encoding.UTF8.GetByteCount(name) + 1;
        var sql = StandInMessages.Text(message.Span, at);
        node.Metrics.Count(sql);
        var meant = Change(sql);
        if (meant == sql)
            return message;
        ArrayBufferWriter<byte> body = new();
        body.Write(Encoding.UTF8.GetBytes($"{name}\0{meant}\0"));
        body.Write(message.Span[(at + Encoding.UTF8.GetByteCount(sql) + 1)..]);
        return StandInMessages.Make('P', body.WrittenSpan);
    }

    private string Change(string sql) =>
        OwnAnswer(sql) is { } answer
            ? $"SELECT '{answer}'::text"
            : Refusal(sql) ?? Move(sql) ?? StandInSettings.Change(_version, Catalogue(sql));

    /// <summary>CockroachDB keeps defaults of arguments as texts, and old versions have empty tables.</summary>
    private string Catalogue(string sql) =>
        Table()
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
    private string? Move(string sql)
    {
        if (sql.Contains("crdb_internal.serialize_session()", StringComparison.Ordinal))
        {
            Leaves = Convert.ToHexString(Guid.NewGuid().ToByteArray());
            return $"SELECT '{Leaves}'::text";
        }

        if (Deserialized().Match(sql) is not { Success: true } match)
            return null;
        Arrives = match.Groups["name"].Value;
        return "SELECT true";
    }

    private string? Refusal(string sql)
    {
        if (node.Cluster.Options.FailsDiscardAll && sql.Contains("DISCARD ALL", StringComparison.OrdinalIgnoreCase))
            return Discard;
        if (ResetsAll().IsMatch(sql))
        {
            if (_readsHistory && !_version.ResetsHistory)
                return History;
            (_readsHistory, _hasTemporary, _sees) = (false, false, !_version.ClosesInternals);
        }

        Track(Setting().Matches(sql));
        return Channel().IsMatch(sql) ? Channels
            : ChangesTracing().IsMatch(sql) ? Tracing
            : ResetsAuthorization().IsMatch(sql) ? Authorization
            : sql.Contains("pg_listening_channels", StringComparison.Ordinal) ? Function
            : _version.ListsLocks && sql.Contains("pg_locks", StringComparison.Ordinal) ? Locks
            : RowVersions().IsMatch(sql) ? Versions
            : !_sees && sql.Contains("crdb_internal.", StringComparison.Ordinal) ? Internals
            : MakesTemporary().IsMatch(sql) && !(_hasMadeTemporary = _hasTemporary) ? Temporary
            : _hasMadeTemporary && sql.Contains("serialize_session()", StringComparison.Ordinal) ? Unmovable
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
                case StandInSettings.FollowerReads:
                    _readsHistory = isOn;
                    break;
                case StandInSettings.TemporaryTables:
                    _hasTemporary = isOn;
                    break;
                case StandInSettings.UnsafeInternals when _version.KnowsUnsafeInternals:
                    _sees = isOn;
                    break;
            }
        }
    }

    // Rolling back never has to be done again.
    private static bool EndsTransaction(string sql) =>
        sql.TrimStart().StartsWith("rollback", StringComparison.OrdinalIgnoreCase);

    private bool MustFail() => node.Cluster.RetryRate is > 0 and var rate && Random.Shared.NextDouble() < rate;

    [GeneratedRegex(@"crdb_internal\.deserialize_session\(decode\('(?<name>\w+)','hex'\)\)")]
    private static partial Regex Deserialized();

    [GeneratedRegex(@"(?<=from\s+)(?:pg_catalog\.)?(?<name>pg_trigger|pg_locks)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Table();

    [GeneratedRegex(@"\bxmin\b|\btxid_current_snapshot\b")]
    private static partial Regex RowVersions();

    [GeneratedRegex("dcp_stand_in_[a-z]+")]
    private static partial Regex Marker();

    [GeneratedRegex(@"(?<=^|;)\s*(?:reset|discard)\s+all\b", RegexOptions.IgnoreCase)]
    private static partial Regex ResetsAll();

    [GeneratedRegex(
        """(?<=^|;)\s*(?:re)?set\s+(?:session\s+)?"?(?<name>\w+)"?(?:\s*(?:=|\bto\b)\s*(?<value>[\w']+))?""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex Setting();

    /// <summary>Two parameters of a Bind, each after its length.</summary>
    [GeneratedRegex(@"\0\0\0.(?<name>\w+)\0\0\0[\x02-\x05](?<value>\w+)")]
    private static partial Regex BoundSetting();

    [GeneratedRegex(
        """(?:\breset\s+|\bset\s+local\s+|\bset_config\(\s*')"?tracing\b|\btracing"?\s*(?:=|to)\s*default\b""",
        RegexOptions.IgnoreCase
    )]
    private static partial Regex ChangesTracing();

    [GeneratedRegex(@"(?<=^|;)\s*reset\s+session\s+authorization\b", RegexOptions.IgnoreCase)]
    private static partial Regex ResetsAuthorization();

    [GeneratedRegex(@"(?<=^|;)\s*(?:listen|notify)\b", RegexOptions.IgnoreCase)]
    private static partial Regex Channel();

    [GeneratedRegex(@"(?<=^|;)\s*create\s+temp(?:orary)?\b", RegexOptions.IgnoreCase)]
    private static partial Regex MakesTemporary();
}
