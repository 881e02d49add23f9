using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Isolation;

/// <summary>
/// The database checks each client's privileges, and state that dcp cannot restore or remove disconnects no client.
/// </summary>
public sealed class RestoreTests(PostgresFixture postgres) : IClassFixture<PostgresFixture>
{
    private const string CreateRoleSql = $"create role $db; grant $db to {Users.Trust}";

    [Theory]
    [InlineData($"revoke $db from {Users.Trust}")]
    [InlineData("drop role $db")]
    [InlineData("alter role $db rename to $db_old")]
    [InlineData($"alter role $db rename to $db_old; {CreateRoleSql}")]
    [InlineData($"drop role $db; {CreateRoleSql}")]
    public Task A_revoked_dropped_or_renamed_role_is_checked_again_for_new_clients(string changeSql) =>
        AssertLikeDirectAsync(
            $"""
            admin: {CreateRoleSql}
            a logs in with -c role=$db
            b logs in with -c role=$db
            a: begin
            b: select current_user
            a: commit
            admin: {changeSql}
            c logs in with -c role=$db
            d: set role $db
            e: begin
            d: select current_user
            e: commit
            d: select current_user
            """,
            poolSize: 2
        );

    [Fact]
    public Task A_revoked_setting_is_rejected_for_new_clients() =>
        AssertLikeDirectAsync(
            $"""
            admin: {CreateRoleSql}; grant set on parameter session_replication_role to $db
            a: set session_replication_role = replica
            b logs in with -c session_replication_role=replica
            b: show session_replication_role
            admin: revoke set on parameter session_replication_role from $db
            c: set session_replication_role = replica
            c: show session_replication_role
            d logs in with -c session_replication_role=replica
            """
        );

    [Theory]
    [InlineData("set session_replication_role = replica; set session_replication_role = origin", 2)]
    [InlineData("set session_replication_role = replica", 3)]
    public Task A_setting_of_a_security_definer_function_disconnects_no_client(string body, int poolSize) =>
        AssertLikeDirectAsync(
            $"""
            admin: create function quietly() returns void language plpgsql security definer as $$begin {body}; end$$
            a: begin; select quietly()
            b: begin; select quietly()
            a: commit
            b: commit
            c: show session_replication_role
            d logs in with -c work_mem=5MB
            a: show session_replication_role
            a disconnects
            c: show session_replication_role
            """,
            poolSize
        );

    [Theory]
    [InlineData("set role $db")]
    [InlineData("begin; set local role $db")]
    [InlineData("begin; select set_config('role', '$db', true)")]
    [InlineData("begin; select set_config('ro' || 'le', '$db', true)")]
    [InlineData("begin; select become('$db')")]
    [InlineData("begin; do $$begin execute 'set local ro' || 'le $db'; end$$")]
    public Task A_setting_that_only_the_role_may_change_stays_with_its_client(string roleChange) =>
        AssertLikeDirectAsync(
            $"""
            admin: create role $db; create role $db_gate noinherit in role $db role {Users.Trust}; grant set on parameter session_replication_role to $db
            admin: create function become(r text) returns text language sql as $$select set_config('role', r, true)$$
            a: {roleChange}
            a: set session_replication_role = replica
            a: commit
            b: begin; show session_replication_role
            a: show session_replication_role
            b: commit
            a: reset session_replication_role
            b: begin
            c: show session_replication_role
            """,
            poolSize: 2
        );

    [Fact]
    public Task A_privileged_startup_parameter_can_be_changed_and_reset_under_any_role() =>
        AssertLikeDirectAsync(
            $"""
            admin: {CreateRoleSql}; grant set on parameter session_replication_role to $db; create role $db_guest role {Users.Trust}
            a logs in with -c session_replication_role=replica
            a: do $$begin set session_replication_role = origin; end$$
            a: show session_replication_role
            a: begin; set role $db_guest
            a: reset all
            a: select current_setting('session_replication_role'), current_user
            a: commit
            a: select current_setting('session_replication_role'), current_user
            """
        );

    [Theory]
    [InlineData("a: set pg_trgm.newer_option = 1")]
    [InlineData("a: set pg_trgm.similarity_threshold = 7")]
    [InlineData("a logs in with -c pg_trgm.similarity_threshold=7")]
    public Task A_setting_that_a_loaded_library_rejects_is_dropped(string line) =>
        AssertLikeDirectAsync(
            $"""
            admin: create extension pg_trgm
            {line}
            b: select similarity('a', 'b')
            a: select similarity('a', 'b')
            b: select similarity('a', 'b')
            a: select show_limit()
            """
        );

    [Theory]
    [InlineData("b: set temp_buffers = '64MB'")]
    [InlineData("b logs in with -c temp_buffers=64MB")]
    public Task Temp_buffers_can_be_set_after_another_client_has_used_a_temporary_table(string line) =>
        AssertLikeDirectAsync(
            $"""
            a: create temp table scratch as select 1; drop table scratch
            {line}
            a: create temp table scratch as select 1; drop table scratch
            b: show temp_buffers
            a: show temp_buffers
            """
        );

    [Fact]
    public Task A_loaded_library_stays_with_its_client() =>
        AssertLikeDirectAsync(
            """
            root: load 'auto_explain'
            root: select count(*) > 0 from pg_settings where name like 'auto_explain.%'
            root disconnects
            root: select count(*) > 0 from pg_settings where name like 'auto_explain.%'
            """
        );

    [Theory]
    [InlineData("begin; set app.tenant = 'a'", "rollback")]
    [InlineData("begin; create temp table scratch()", "commit")]
    [InlineData("create temp table scratch()", "drop table scratch")]
    [InlineData("select 1", "set work_mem = 5120")]
    public Task A_failed_copy_ends_no_session(string sqlBefore, string sqlAfter) =>
        AssertLikeDirectAsync(
            $"""
            a: create table notes(n int)
            a: {sqlBefore}
            a: » copy notes from stdin
            a: {sqlAfter}
            a: set app.tenant = 'b' » copy notes from stdin
            b: show work_mem
            a: show work_mem
            """
        );

    [Theory]
    [InlineData("set timezone = 'UTC'|PREPARE|set timezone = 'Asia/Tokyo'")]
    [InlineData("set timezone = 'UTC'; PREPARE|set timezone = 'Asia/Tokyo'")]
    [InlineData("set timezone = 'UTC'; PREPARE; set timezone = 'Asia/Tokyo'")]
    [InlineData("begin; set local timezone = 'Asia/Tokyo'; PREPARE; commit")]
    [InlineData("begin|set timezone = 'Asia/Tokyo'|PREPARE|rollback")]
    public Task A_statement_keeps_the_settings_that_it_was_prepared_with(string lines) =>
        AssertLikeDirectAsync(
            $"""
            a: {lines.Replace(
                "PREPARE",
                "prepare cutoff as select extract(epoch from timestamptz '2024-03-01 00:00')",
                StringComparison.Ordinal
            ).Replace("|", "\na: ", StringComparison.Ordinal)}
            b: begin
            a: execute cutoff
            b: commit
            b: select 1
            a: execute cutoff
            """,
            poolSize: 2
        );

    [Fact]
    public Task A_statement_keeps_its_parse_time_and_outlives_a_missing_table() =>
        AssertLikeDirectAsync(
            """
            a: create table notes(n int); prepare notes as table notes
            b: drop table notes
            a: execute notes
            a: prepare other as select 1
            b: create table notes as select 1 as n
            a: execute notes
            a: prepare started as select 'now'::timestamptz < now()
            b: begin
            a: execute started
            """,
            poolSize: 2
        );

    private Task AssertLikeDirectAsync(string script, int poolSize = 1) =>
        Scenario.AssertLikeDirectAsync(postgres.Server, script, poolSize);
}
