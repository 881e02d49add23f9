using System.Collections.Immutable;

namespace Dcp.SystemTests.Isolation;

/// <summary>Something that a client can leave in its session.</summary>
/// <param name="Sql">The plain statement that leaves it.</param>
internal sealed record StateKind(string Sql)
{
    /// <summary>The setting's name, or null if the state is not a setting.</summary>
    public string? SettingName { get; private init; }

    /// <summary>The setting's value, without quotes.</summary>
    public string Value { get; private init; } = "";

    /// <summary>A setting that no module has defined, as applications use them for tenants.</summary>
    public bool IsCustom => SettingName?.Contains('.') == true;

    /// <summary>The statement for a function's body. PL/pgSQL requires <c>perform</c> if rows are discarded.</summary>
    public string FunctionSql => Sql.StartsWith("select ", StringComparison.Ordinal) ? $"perform {Sql[7..]}" : Sql;

    /// <summary>
    /// All state that functions, triggers and other objects of the test's database leave. Each kind has its own
    /// objects, which were created before the pooler's start. No client's statement ever names these custom settings.
    /// </summary>
    public static ImmutableArray<StateKind> All { get; } =
    [
        // Reported by the database.
        Set("timezone", "Asia/Tokyo"),
        Set("datestyle", "German"),
        Set("intervalstyle", "sql_standard"),
        Set("application_name", "left behind"),
        // Not reported.
        Set("work_mem", "5MB"),
        Set("statement_timeout", "77777"),
        Set("search_path", "pg_catalog"),
        Set("search_path", "elsewhere"),
        Set("row_security", "off"),
        Set("default_transaction_read_only", "on"),
        Set("bytea_output", "escape"),
        Set("extra_float_digits", "0"),
        Set("session_replication_role", "replica"),
        // Custom.
        Set("hidden.tenant", "acme"),
        Set("hidden.user_id", "42"),
        new("set role shop_member"),
        new("set session authorization shop_member"),
        new("create temp table orders(id int)"),
        new("create temp view leftover_view as select 1 as one"),
        new("create temp sequence leftover_sequence"),
        new("create function pg_temp.leftover() returns int language sql as 'select 1'"),
        new("select pg_advisory_lock(7)"),
        new("select pg_try_advisory_lock_shared(7, 8)"),
        new("declare held cursor with hold for select 1"),
        new("listen leftovers"),
        new("prepare leftover(int) as select $1 + 1"),
        new("select nextval('shop.numbers') > 0"),
        // These remove state instead of leaving it: the client's own, and no other client's.
        new("reset work_mem"),
        new("reset all"),
        new("reset app.user_id"),
        new("reset timezone"),
        new("select set_config('work_mem', null, false)"),
        new("set search_path to default"),
        new("deallocate all"),
        new("discard all"),
        new("discard temp"),
        new("unlisten *"),
    ];

    /// <summary>One of each kind that clients care for most: a setting, a tenant, a lock.</summary>
    public static ImmutableArray<StateKind> Samples { get; } =
    [
        .. All.Where(kind =>
            kind.Sql is "set work_mem = '5MB'" or "set hidden.tenant = 'acme'" or "select pg_advisory_lock(7)"
        ),
    ];

    /// <summary>Number of settings in <see cref="All"/>; these come first.</summary>
    public static int SettingCount { get; } = All.TakeWhile(kind => kind.SettingName is not null).Count();

    /// <summary>
    /// Number of entries in <see cref="All"/> that clients may name in a statement; the custom settings after them are
    /// never named.
    /// </summary>
    public static int BuiltInSettingCount { get; } =
        All.TakeWhile(kind => kind.SettingName is not null && !kind.IsCustom).Count();

    public static StateKind Set(string name, string value) =>
        new($"set {name} = '{value}'") { SettingName = name, Value = value };

    /// <summary>The same setting, its name written in another way.</summary>
    public StateKind WithName(string name) => this with { Sql = $"set {name} = '{Value}'" };
}
