namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// Differences between CockroachDB's versions that affect a pooler. Each member names its source: a file of
/// CockroachDB's sources, or a page of its documentation.
/// </summary>
internal sealed class FakeVersion(string tag)
{
    /// <summary>Representative versions. Version-dependent behavior is tested with each of them.</summary>
    internal static readonly string[] AllTags = ["v22.2.19", "v24.3.9", "v25.4.2", "v26.3.0"];

    private readonly Version _number = Version.Parse(tag.TrimStart('v'));

    /// <summary>The version, in the format of <c>build.tag</c>.</summary>
    internal string Tag => tag;

    /// <summary>
    /// Reports the version of PostgreSQL 18, and search_path, default_transaction_read_only, in_hot_standby and
    /// scram_iterations at the login (release notes of 26.3). Earlier versions report 13, and none of these parameters
    /// (conn.go, statusReportParams).
    /// </summary>
    internal bool IsLikePostgres18 => IsAtLeast(26, 3);

    /// <summary>Only sessions with allow_unsafe_internals can read crdb_internal (release notes of 26.1).</summary>
    internal bool RestrictsInternals => IsAtLeast(26, 1);

    /// <summary>The setting allow_unsafe_internals exists (release notes of 25.4).</summary>
    internal bool HasUnsafeInternalsSetting => IsAtLeast(25, 4);

    /// <summary>
    /// RESET ALL and DISCARD ALL fail during follower reads in older versions. Fixed in July 2025, for 24.3 and 25.1
    /// too (issue 124150, pull request 148770).
    /// </summary>
    internal bool CanResetAllInFollowerReads => IsAtLeast(25, 4);

    /// <summary>The same change stopped RESET ALL from resetting the role (release notes of 24.3.16).</summary>
    internal bool KeepsRoleInResetAll => CanResetAllInFollowerReads;

    /// <summary>autocommit_before_ddl is on by default (release notes of 25.1).</summary>
    internal bool CommitsBeforeDdl => IsAtLeast(25, 1);

    /// <summary>Defaults of timeouts are listed as <c>0s</c>, and their current values as <c>0</c> (vars.go).</summary>
    internal bool HasTwoTimeoutFormats => !IsAtLeast(25, 4);

    /// <summary>
    /// A cluster without virtual ones refuses <c>--cluster=</c>; earlier versions only log it (pre_serve_options.go).
    /// </summary>
    internal bool RejectsUnknownCluster => IsAtLeast(23, 2);

    /// <summary>Exhausted durations are nanoseconds, and were microseconds before (page Metrics of 26.2).</summary>
    internal bool HasNanosecondMetrics => IsAtLeast(26, 1);

    /// <summary>pg_trigger has rows; before, it is empty although triggers exist (pull request 147248).</summary>
    internal bool ListsTriggers => IsAtLeast(25, 3);

    /// <summary>pg_locks asks every node, and needs a privilege (issue 169166); before, it is empty.</summary>
    internal bool ListsLocks => IsAtLeast(26, 3);

    /// <summary>A backoff is listed as <c>2</c>, and its default as <c>2ms</c> (logic_test/pg_catalog).</summary>
    internal bool ListsRetryBackoff => IsAtLeast(25, 4);

    /// <summary>A changed result type is reported at Execute. Fixed in February 2026.</summary>
    internal bool ReportsStalePlansLate => !IsAtLeast(26, 2);

    /// <summary>Reads of pg_class wait for an open schema change.</summary>
    internal bool HasBlockingCatalog => !IsAtLeast(26, 1);

    /// <summary>pg_attrdef has a row for an identity column (removed by pull request 168771).</summary>
    internal bool ListsIdentityDefaults => !IsAtLeast(26, 3);

    /// <summary>An identity column's sequence has the type <c>i</c> in pg_depend (pull request 152309).</summary>
    internal bool ListsIdentityDependencies => IsAtLeast(25, 4);

    /// <summary>An imported session's statements are prepared before it has its search_path (issue 173334).</summary>
    internal bool PreparesBeforeSettings => IsAtLeast(25, 4);

    /// <summary>The setting pg_dump_compatibility exists, and pg_dump's login sets it (pull request 171224).</summary>
    internal bool HasDumpCompatibility => IsAtLeast(26, 3);

    private bool IsAtLeast(int year, int release) => _number >= new Version(year, release);
}
