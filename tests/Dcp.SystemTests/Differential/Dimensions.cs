using Dcp.SystemTests.Support;
using static Dcp.SystemTests.Differential.CrossingSchema;

namespace Dcp.SystemTests.Differential;

/// <summary>
/// All that a <see cref="Crossing"/> combines. A new kind of session state needs a row in <see cref="GetStates"/>, and
/// a new statement of dcp's one in <see cref="Causes"/>. A new dimension needs a row in <see cref="All"/>, and a
/// property of <see cref="Crossing"/> that its steps use.
/// </summary>
internal static class Dimensions
{
    internal const string RepeatableSql = "begin isolation level repeatable read";

    /// <summary>The rest of its own statement sees the database's default in place of a startup parameter.</summary>
    internal const string InlineResetSql = "set_config('search_path', null, false) > ''";

    private const string AlterDatabaseSql = $"alter database {Statement.OwnDatabase}";
    private const string AlterRoleSql = $"alter role {Users.Trust} in database {Statement.OwnDatabase}";

    /// <summary>Precedes the logins, because a custom setting's first default reaches connected clients.</summary>
    private const string TenantDefaultSql = $"{AlterDatabaseSql} set app.tenant = 'old'";

    private const string NewTenantDefaultSql = $"{AlterRoleSql} set app.tenant = 'new'";
    private const string NextValSql = "nextval('crossing.ids')";

    internal static Dimension[] All { get; } =
    [
        Dimension.Of("pool", (one, size) => one with { PoolSize = size }, ("1", 1), ("2", 2)),
        Dimension.Of("left", (one, state) => one with { Left = state }, NeighborStates).Favor("tenant", "plans"),
        Dimension.Of("own", (one, state) => one with { Own = state }, ClientStates).Favor("tenant", "startup"),
        Dimension.Of("cause", (one, cause) => one with { Cause = cause }, Causes).Favor("call", "replaced", "granted"),
        Dimension.Of("rehearsed", (one, value) => one with { IsRehearsed = value }, ("no", false), ("yes", true)),
        Dimension.Of("form", (one, form) => one with { Form = form }, Forms).Favor("read", "write"),
        Dimension
            .Of("frame", (one, frame) => one with { Frame = frame }, Frames)
            .Favor([.. Enumerable.Repeat("alone", 9)]),
        Dimension.Of("ending", (one, end) => one with { Ending = end }, Ending.All.Select(end => (end.Name, end))),
        Dimension.Of("wire", (one, shape) => one with { Shape = shape }, RequestShape.All).Favor("unnamed", "named"),
        Dimension.Of(
            "next",
            (one, client) => one with { NextClient = client },
            ("client", Crossing.Client),
            ("neighbor", Crossing.Neighbor),
            ("newcomer", Crossing.Newcomer)
        ),
        Dimension.Of("arrival", (one, late) => one with { IsNewcomerLate = late }, ("late", true), ("early", false)),
    ];

    internal static (string, ClientState)[] NeighborStates =>
        [
            .. GetStates("neighbor", schema: "b", role: "loader", zone: "Asia/Tokyo", seed: "0.1"),
            ("read-only", new("set default_transaction_read_only = on")),
        ];

    internal static (string, ClientState)[] ClientStates =>
        [
            .. GetStates("client", schema: "a", role: "clerk", zone: "Europe/Oslo", seed: "0.2"),
            ("startup", new() { Startup = [new("options", "-c search_path=a,public -c app.tenant=started")] }),
        ];

    private static (string, Cause)[] Causes =>
        [
            ("plain", new("1")),
            ("call", new()),
            ("replaced", new() { Migration = ReplaceWork("null;") }),
            ("granted", new() { Migration = "grant execute on function crossing.work(int) to clerk" }),
            ("overloaded", new() { Migration = "create function crossing.work(text, text) returns int return 1" }),
            ("now-sets", new() { Migration = ReplaceWork($"perform {SetTenant("migrated")};") }),
            ("now-seeds", new() { Migration = ReplaceWork("perform setseed(0.3);") }),
            ("now-writes", new() { Migration = ReplaceWork($"perform {NextValSql};") }),
            (
                "new",
                new("crossing.fresh()")
                {
                    DirectChange = $"create function crossing.fresh() returns text return {SetTenant("fresh")}",
                }
            ),
            ("dynamic", new("crossing.dynamic('select 1')")),
            ("dynamic-set", new("crossing.dynamic('set app.tenant = dynamic')")),
            ("setter", new("public.set_app_tenant('called')")),
            ("set-config", new(SetTenant("configured"))),
            ("set-local", new("set_config('app.tenant', 'local', true)")),
            ("set-role", new("set_config('role', 'loader', false)")),
            ("set-zone", new("set_config('timezone', 'America/Lima', false)")),
            ("reset", new(InlineResetSql)),
            ("setseed", new("setseed(0.3)")),
            ("draw", new(DrawSql)),
            ("nextval", new(NextValSql)),
            ("lastval", new("lastval()")),
            ("advisory", new("pg_advisory_lock_shared(1)") { Witness = "select pg_advisory_unlock_shared(1)" }),
            ("temporary", new("crossing.dynamic('create temp table if not exists own()')") { Witness = "table own" }),
            ("prepared-list", new("(select count(*) from pg_prepared_statements where from_sql)")),
            ("pid", new("pg_backend_pid() > 0")),
            ("own-ddl", new() { OwnChange = $"create view crossing.added as select {WorkCall}" }),
            ("own-default", new() { OwnChange = $"{AlterDatabaseSql} set work_mem = '7MB'" }),
            ("database-default", new() { DirectChange = $"{AlterDatabaseSql} set timezone = 'Africa/Cairo'" }),
            (
                "role-default",
                new()
                {
                    Setup = TenantDefaultSql,
                    DirectChange = $"{AlterRoleSql} set search_path = b; {NewTenantDefaultSql}",
                }
            ),
            ("chosen-default", new(SetTenant("new")) { Setup = TenantDefaultSql, DirectChange = NewTenantDefaultSql }),
            (
                "dropped-default",
                new()
                {
                    Setup = $"{AlterRoleSql} set search_path = b; {TenantDefaultSql}",
                    DirectChange = $"{AlterRoleSql} reset all; {AlterDatabaseSql} reset all",
                }
            ),
        ];

    private static (string, StatementForm)[] Forms =>
        [("read", StatementForm.Read), ("write", StatementForm.Write), ("call", StatementForm.Call)];

    private static (string, Frame)[] Frames =>
        [
            ("alone", new([], [])),
            ("begin", new(["begin"], ["commit"])),
            ("repeatable", new([RepeatableSql], ["commit"])),
            ("serializable", new(["begin isolation level serializable"], ["commit"])),
            ("set-transaction", new(["begin", "set transaction isolation level repeatable read"], ["commit"])),
            ("lock", new([RepeatableSql, new("lock crossing.gate") { Obstacle = Obstacle.Commit }], ["commit"])),
            ("chain", new([RepeatableSql, "commit and chain"], ["commit"])),
            ("savepoint", new([RepeatableSql, "savepoint s"], ["rollback to s", Crossing.SessionSql, "commit"])),
            ("set-local", new([RepeatableSql, "set local app.tenant = 'framed'"], ["commit"])),
            ("after-set", new(["set work_mem = '2MB'"], [])),
            ("after-reset", new(["reset search_path"], [])),
            ("reset-inside", new([RepeatableSql, "reset search_path"], ["commit"])),
            ("after-rollback", new(["begin", "rollback"], [])),
            ("after-error", new(["select 1 / 0"], [])),
            ("failed", new(["begin", "select 1 / 0"], ["rollback"])),
            ("recovered", new([RepeatableSql, "savepoint s", "missing", "rollback to s"], ["commit"])),
            ("local-plans", new(["begin", "set local enable_sort = off"], ["commit"])),
            ("after-write", new(["begin", $"select {NextValSql}"], ["commit"])),
        ];

    /// <summary>The kinds of session state, with the values of one client.</summary>
    private static (string, ClientState)[] GetStates(string name, string schema, string role, string zone, string seed)
    {
        var setTenant = $"set app.tenant = '{name}'";
        return
        [
            ("nothing", new()),
            ("tenant", new(setTenant)),
            ("path", new($"set search_path = {schema}, public")),
            ("role", new($"set role {role}")),
            ("plans", new("set enable_seqscan = off", $"select {WorkCall}")),
            ("seed", new($"select setseed({seed})")),
            ("sequence", new($"select {NextValSql}", "select lastval()")),
            ("zone", new(setTenant, $"set timezone = '{zone}'")),
            ("prepared", new("deallocate all", $"prepare kept as select '{name}'")),
            ("listener", new(setTenant, $"listen {name}")),
            ("isolation", new("set default_transaction_isolation = 'repeatable read'")),
            ("dynamic", new($"select crossing.dynamic($${setTenant}$$)")),
        ];
    }

    private static string SetTenant(string value) => $"set_config('app.tenant', '{value}', false)";
}

/// <summary>The statements that give a client its session state.</summary>
internal sealed record ClientState(params string[] Statements)
{
    internal KeyValuePair<string, string>[] Startup { get; init; } = [];
}

/// <summary>An expression for which dcp adds a statement, and the changes in the database that make it do so.</summary>
internal sealed record Cause(string Expression = WorkCall)
{
    /// <summary>Runs directly, before dcp first connects.</summary>
    internal string Setup { get; init; } = "";

    /// <summary>Runs directly, before the client prepares its statements and the neighbor uses the servers.</summary>
    internal string? DirectChange { get; init; }

    /// <summary>The client runs this at the time of a <see cref="DirectChange"/>.</summary>
    internal string? OwnChange { get; init; }

    /// <summary>Runs directly, just before the request.</summary>
    internal string? Migration { get; init; }

    /// <summary>A query for state that no setting shows.</summary>
    internal string? Witness { get; init; }
}

/// <summary>The statements before and after the one with the <see cref="Cause"/>.</summary>
internal sealed record Frame(Statement[] Before, Statement[] After);

internal enum StatementForm
{
    Read,
    Write,

    /// <summary>A procedure that commits.</summary>
    Call,
}
