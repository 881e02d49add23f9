namespace Dcp.Server.Config;

/// <summary>
/// Everything that dcp does differently on CockroachDB, apart from an entry's <see cref="CockroachDefaults"/>. Other
/// code asks for one of these properties, never for the product. An entry has the dialect of its <see cref="Flavor"/>.
/// A server has its entry's dialect, except with <see cref="Flavor.Auto"/>, where it is detected at login.
/// </summary>
internal sealed class Dialect(bool isCockroach)
{
    internal static readonly Dialect PostgreSql = new(isCockroach: false);
    internal static readonly Dialect CockroachDb = new(isCockroach: true);

    /// <summary>Identifies the dialect in a cache key, without the virtual calls of hashing an object.</summary>
    internal Flavor Flavor { get; } = isCockroach ? Flavor.CockroachDb : Flavor.PostgreSql;

    /// <summary>The product's name, for messages.</summary>
    internal string Name { get; } = isCockroach ? "CockroachDB" : "PostgreSQL";

    /// <summary>OpenTelemetry's <c>db.system.name</c>.</summary>
    internal string TelemetryName { get; } = isCockroach ? "cockroachdb" : "postgresql";

    /// <summary>A role that is dropped and created again is a new one, with another OID.</summary>
    internal bool HasRoleIds { get; } = !isCockroach;

    /// <summary>The dialect of a host that has reported these parameters at login.</summary>
    internal static Dialect Detect(IEnumerable<KeyValuePair<string, string>> loginParameters) =>
        loginParameters.Any(parameter => parameter.Key == "crdb_version") ? CockroachDb : PostgreSql;

    // Settings

    /// <summary>The settings whose changes are reported; null for all that are reported at login.</summary>
    internal string[]? ReportedSettings { get; } =
        isCockroach ? ["application_name", "DateStyle", "IntervalStyle", "TimeZone"] : null;

    /// <summary>SET is transactional, so a transaction's outcome shows the values without a query.</summary>
    internal bool HasTransactionalSet { get; } = !isCockroach;

    /// <summary>In some versions, RESET ALL also resets the role.</summary>
    internal bool ResetAllMayResetRole { get; } = isCockroach;

    /// <summary>pg_settings tells what the session has set. Otherwise dcp compares values with defaults.</summary>
    internal bool HasSettingSources { get; } = !isCockroach;

    /// <summary>SET LOCAL TO DEFAULT shows a setting's default, and defines a custom name.</summary>
    internal bool CanQueryDefaults { get; } = !isCockroach;

    /// <summary>A login succeeds with parameters that the database does not know.</summary>
    internal bool IgnoresUnknownStartupParameters { get; } = isCockroach;

    /// <summary>Databases and clients may have other encodings than UTF8.</summary>
    internal bool ConvertsEncodings { get; } = !isCockroach;

    /// <summary>Bytes of application_name beyond ASCII are replaced.</summary>
    internal bool HasAsciiApplicationNames { get; } = !isCockroach;

    /// <summary>A deferrable transaction waits for its snapshot.</summary>
    internal bool HasDeferrableTransactions { get; } = !isCockroach;

    /// <summary>The setting <c>tracing</c> changes only through SET TRACING; no reset affects it.</summary>
    internal bool HasSessionTracing { get; } = isCockroach;

    /// <summary>A library that a session loads takes over the custom settings with its prefix.</summary>
    internal bool HasLoadableModules { get; } = !isCockroach;

    /// <summary>A login trigger may have changed a new session's settings.</summary>
    internal bool HasLoginTriggers { get; } = !isCockroach;

    /// <summary>The database can verify the signature of identity_setting.</summary>
    internal bool SupportsSignedIdentity { get; } = !isCockroach;

    // Other session state, and its reset

    /// <summary>
    /// A reset can wait for the next request and share its packet. Otherwise each step takes a round trip.
    /// </summary>
    internal bool CanPipelineReset { get; } = !isCockroach;

    /// <summary>
    /// DISCARD ALL is cheap. Otherwise dcp avoids it: it is slow in some versions, and floods the log in others.
    /// </summary>
    internal bool HasFastDiscardAll { get; } = !isCockroach;

    /// <summary>There are LISTEN, NOTIFY and a function that lists a session's channels.</summary>
    internal bool HasListen { get; } = !isCockroach;

    /// <summary>
    /// Advisory locks can outlast a transaction. Otherwise dcp avoids pg_locks, which queries every node.
    /// </summary>
    internal bool HasSessionAdvisoryLocks { get; } = !isCockroach;

    /// <summary>Several clients' reads may share a packet, because a SET can make each one read-only.</summary>
    internal bool CanPipelineReads { get; } = !isCockroach;

    // Prepared statements

    /// <summary>The server may drop a statement by itself, so dcp retries after that and prepares no probes.</summary>
    internal bool EvictsStatements { get; } = isCockroach;

    /// <summary>A function can deallocate statements, which no command tag shows.</summary>
    internal bool FunctionsCanDeallocate { get; } = !isCockroach;

    /// <summary>
    /// PREPARE is listed as written, so the meaning of its text depends on the settings at that time.
    /// </summary>
    internal bool ListsPrepareVerbatim { get; } = !isCockroach;

    /// <summary>The database retries a batch after a conflict, but only until it has sent a result.</summary>
    internal bool RetriesUnflushedBatches { get; } = isCockroach;

    /// <summary>A portal can stay suspended while dcp runs another statement.</summary>
    internal bool CanInterleavePortals { get; } = !isCockroach;

    // Catalog and statistics

    /// <summary>
    /// pg_catalog is complete and shows what changed. Otherwise dcp rereads and translates the whole catalog.
    /// </summary>
    internal bool HasNativeCatalog { get; } = !isCockroach;

    /// <summary>The name of the type <c>text</c>, with its schema where a client's type could hide it.</summary>
    internal string TextTypeName { get; } = isCockroach ? "text" : "pg_catalog.text";

    /// <summary>pg_stat_activity, pg_locks and max_connections describe the sessions of one host.</summary>
    internal bool HasActivityViews { get; } = !isCockroach;

    /// <summary>A node reports its load on the port of its readiness check.</summary>
    internal bool HasHttpMetrics { get; } = isCockroach;

    // Cancellation

    /// <summary>pg_cancel_backend and pg_terminate_backend take the process id of a login.</summary>
    internal bool CanSignalBackends { get; } = !isCockroach;

    /// <summary>Any node forwards a cancel request, but confirms it first, so it may hit a later query.</summary>
    internal bool ForwardsCancelRequests { get; } = isCockroach;

    // Lost connections

    /// <summary>A session that an administrator ends gets an error. Otherwise its connection just closes.</summary>
    internal bool ReportsTermination { get; } = !isCockroach;

    /// <summary>A schema change or the RELEASE of a savepoint may commit a transaction block before its end.</summary>
    internal bool CommitsWithinBlocks { get; } = isCockroach;

    // Hosts

    /// <summary>One primary writes, and standbys follow its WAL and timelines. Otherwise all nodes are equal.</summary>
    internal bool HasStandbys { get; } = !isCockroach;

    /// <summary>Any node can serve reads from some seconds in the past, including serializable ones.</summary>
    internal bool HasFollowerReads { get; } = isCockroach;

    /// <summary>A node that shuts down ends all sessions between requests, which can then run on another.</summary>
    internal bool DrainsNodes { get; } = isCockroach;

    /// <summary>An unknown user gets an error instead of a request for a password, so check=pgsql fails.</summary>
    internal bool RejectsUnknownUsersFirst { get; } = isCockroach;

    /// <summary>A node that cannot read the users fails logins that the other nodes accept.</summary>
    internal bool LoginsFailOnSingleNodes { get; } = isCockroach;

    /// <summary>A session can be serialized, and continued on another node.</summary>
    internal bool CanMigrateSessions { get; } = isCockroach;

    /// <summary>The database takes hours to notice a dead client, unless the login sets shorter TCP timeouts.</summary>
    internal bool NeedsKeepAliveSettings { get; } = !isCockroach;

    /// <summary>A node tells its region and zone, so that dcp can prefer the nearest.</summary>
    internal bool HasLocalities { get; } = isCockroach;

    /// <summary>A session has a priority on a busy node, which dcp sets at login.</summary>
    internal bool HasQualityOfService { get; } = isCockroach;

    /// <summary>One address can serve several clusters, and a login selects one.</summary>
    internal bool HasVirtualClusters { get; } = isCockroach;

    /// <summary>Changes are reported for this parameter of the login.</summary>
    internal bool ReportsChangesOf(string name) =>
        ReportedSettings?.Contains(name, StringComparer.OrdinalIgnoreCase) ?? true;
}
