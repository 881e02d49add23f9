using System.Globalization;
using System.Text;
using Dcp.Server.Config;
using Dcp.Server.Targets;

namespace Dcp.Server.Sql;

/// <summary>
/// The query for a server's session state: rows of kind, name and value. It runs outside a transaction, so changes that
/// were rolled back or only held for a transaction are not included. On PostgreSQL every name in it has its schema,
/// even operators, because it runs with the client's search_path, and the client may have operators of its own.
/// CockroachDB has no user-defined operators, and lacks some of the qualified names.
/// </summary>
internal static class StateProbeSql
{
    /// <summary>
    /// The settings in CockroachDB's pg_settings that the session has set itself. PostgreSQL's own settings are left
    /// out, because a server that only claims to be CockroachDB may have them. So are those about the present
    /// transaction, which cannot be set again. A default is listed as it was written, and a value in CockroachDB's own
    /// spelling: <c>2ms</c> and <c>2</c>, <c>true</c> and <c>on</c>.
    /// </summary>
    private const string CockroachOverrideFilter =
        "setting<>reset_val AND coalesce(context,'') NOT IN ('internal','postmaster','sighup','backend','superuser-backend')"
        + " AND name NOT IN ('transaction_read_only','transaction_isolation','transaction_priority','transaction_status')"
        + " AND NOT (setting IN ('0','0s') AND reset_val IN ('0','0s'))"
        + " AND (setting,lower(reset_val)) NOT IN (('on','true'),('on','on'),('off','false'),('off','off'))"
        + " AND CASE WHEN setting ~ '^[0-9]{1,10}$' AND reset_val ~ '^[0-9]{1,9}(ms|s|min|m|h)$'"
        + " THEN (setting||'ms')::interval<>reset_val::interval ELSE true END";

    /// <summary>
    /// After a SET TRANSACTION, PostgreSQL also lists the modes of the current transaction. Setting them on another
    /// server would change its transaction, or fail on a standby.
    /// </summary>
    private const string PostgresOverrideFilter =
        "source OPERATOR(pg_catalog.=) 'session'::pg_catalog.text AND name OPERATOR(pg_catalog.<>) ALL("
        + "'{transaction_deferrable,transaction_isolation,transaction_read_only}'::pg_catalog.text[])";

    /// <summary>
    /// A module's setting has a name like a custom one, and a value even if the session has not set it. A row with a
    /// NULL value marks it as not set.
    /// </summary>
    private const string ModuleSettingsFilter = " OR name OPERATOR(pg_catalog.~~) '%.%'::pg_catalog.text",
        ValueIfSet =
            "CASE WHEN source OPERATOR(pg_catalog.=) 'session'::pg_catalog.text THEN pg_catalog.current_setting(name) END";

    /// <summary>A privileged setting that was set back to its default gets a kind of its own.</summary>
    private const string PostgresSettingsSql =
        "SELECT CASE WHEN context OPERATOR(pg_catalog.=) 'user'::pg_catalog.text OR setting OPERATOR(pg_catalog.<>) reset_val"
        + $" THEN 's' ELSE 'd' END,name,{ValueIfSet} FROM pg_catalog.pg_settings WHERE {PostgresOverrideFilter}{ModuleSettingsFilter}";

    /// <summary>Asks only whether the session has ever had a temporary object.</summary>
    internal const StateEffects TempSchema = StateEffects.Unknown;

    /// <param name="effects">The state to ask for: <see cref="StateEffects.Settings"/>, Prepares, Listens, TempObjects,
    /// AdvisoryLocks, HeldCursors.</param>
    /// <param name="customSettings">The settings to ask for by name. The database does not list custom ones.</param>
    /// <param name="hashedSettings">If not null, only a hash of these and the custom settings is asked for.</param>
    internal static string Build(
        StateEffects effects,
        IReadOnlyList<string> customSettings,
        Dialect dialect,
        IReadOnlyList<string>? hashedSettings = null
    )
    {
        StringBuilder sql = new();
        if (hashedSettings is not null)
            AppendUnion(
                sql,
                SelectSettingsHash([.. hashedSettings, "role", "session_authorization", .. customSettings], dialect)
            );

        if ((effects & StateEffects.Settings) != 0)
        {
            if (!dialect.HasSettingSources)
                AppendUnion(
                    sql,
                    $"{SelectRow('s', "name", "pg_catalog.current_setting(name)", dialect)} FROM pg_catalog.pg_settings WHERE {CockroachOverrideFilter}"
                );

            AppendUnion(sql, SelectRow('s', "'role'", "pg_catalog.current_setting('role')", dialect));
            AppendUnion(sql, SelectRow('s', "'session_authorization'", "session_user", dialect));
            if (dialect.HasSettingSources)
                AppendUnion(sql, PostgresSettingsSql);
        }

        foreach (var name in hashedSettings is null ? customSettings : [])
            AppendUnion(sql, SelectSetting(name, dialect));

        if ((effects & StateEffects.Prepares) != 0)
            AppendUnion(
                sql,
                $"{SelectRow('p', "name", "statement", dialect)} FROM pg_catalog.pg_prepared_statements WHERE from_sql"
            );
        if ((effects & StateEffects.Listens) != 0 && dialect.HasListen)
            AppendUnion(sql, $"{SelectRow('l', "c", "''", dialect)} FROM pg_catalog.pg_listening_channels() c");
        if ((effects & TempSchema) != 0)
            AppendUnion(sql, SelectRow('m', "''", "pg_catalog.pg_my_temp_schema()", dialect));

        if ((effects & StateEffects.TempObjects) != 0)
            AppendUnion(
                sql,
                SelectExists('t', dialect.HasNativeCatalog ? TempObjectsSource : CockroachTempObjectsSource)
            );
        if ((effects & StateEffects.AdvisoryLocks) != 0 && dialect.HasSessionAdvisoryLocks)
            AppendUnion(sql, SelectLocks);
        if ((effects & StateEffects.HeldCursors) != 0)
            AppendUnion(sql, SelectExists('c', "pg_catalog.pg_cursors WHERE is_holdable"));
        return sql.Length > 0 ? sql.ToString() : "SELECT '','','' WHERE false";
    }

    /// <summary>
    /// Asks for the value of one setting. That takes PostgreSQL a twentieth of the time of the probe for all changed
    /// settings.
    /// </summary>
    internal static string SelectSetting(string name, Dialect dialect)
    {
        var literal = Quote.Literal(name);
        return SelectRow('s', literal, $"pg_catalog.current_setting({literal},true)", dialect);
    }

    /// <summary>
    /// Makes the probe independent of the session's time limits, which may be short, and of its isolation level, which
    /// a standby may not support.
    /// </summary>
    /// <param name="listsSettings">The probe lists all settings, and would have those limits among them.</param>
    internal static string WrapWithoutTimeout(
        string query,
        bool listsSettings,
        bool isStandby,
        bool hasTransactionTimeout = false
    )
    {
        StringBuilder sql = new(isStandby ? TargetRole.BeginOnStandby : "BEGIN");
        Lift("statement_timeout");
        if (hasTransactionTimeout)
            Lift("transaction_timeout");
        return $"{sql};{query};COMMIT";

        void Lift(string name)
        {
            if (listsSettings || query.Contains($"'{name}'", StringComparison.Ordinal))
                sql.Append(CultureInfo.InvariantCulture, $";SELECT 's','{name}',pg_catalog.current_setting('{name}')");
            sql.Append(CultureInfo.InvariantCulture, $";SET LOCAL {name}=0");
        }
    }

    /// <summary>Includes functions and types in the schema, which pg_class does not have.</summary>
    private const string TempObjectsSource =
        "pg_catalog.pg_depend WHERE refclassid OPERATOR(pg_catalog.=) 'pg_catalog.pg_namespace'::pg_catalog.regclass"
        + " AND refobjid OPERATOR(pg_catalog.=) pg_catalog.pg_my_temp_schema()";

    private const string CockroachTempObjectsSource =
        "pg_catalog.pg_class WHERE relnamespace=pg_catalog.pg_my_temp_schema()";

    /// <summary>The number of all locks, in a row whose kind tells whether the session has an advisory one.</summary>
    private const string SelectLocks =
        "SELECT CASE WHEN pg_catalog.bool_or(pid OPERATOR(pg_catalog.=) pg_catalog.pg_backend_pid()"
        + " AND locktype OPERATOR(pg_catalog.=) 'advisory'::pg_catalog.text) THEN 'a' ELSE 'n' END,''::pg_catalog.text,"
        + "pg_catalog.count(*)::pg_catalog.text FROM pg_catalog.pg_locks";

    /// <summary>A hash of the values of these settings. It takes a fifth of the time that pg_settings does.</summary>
    private static string SelectSettingsHash(string[] names, Dialect dialect)
    {
        // A function has at most 100 arguments.
        var parts =
            from chunk in names.Chunk(90)
            let values = chunk.Select(name => $"coalesce(pg_catalog.current_setting({Quote.Literal(name)},true),'')")
            select $"pg_catalog.concat_ws('|',{string.Join(',', values)})";
        return SelectRow(
            'h',
            "''",
            $"pg_catalog.hashtextextended(pg_catalog.concat_ws('|',{string.Join(',', parts)}),0)",
            dialect
        );
    }

    private static string SelectRow(char kind, string name, string value, Dialect dialect)
    {
        var textType = dialect.TextTypeName;
        return $"SELECT '{kind}'::{textType},{name}::{textType},{value}::{textType}";
    }

    private static string SelectExists(char kind, string fromClause) =>
        $"SELECT '{kind}','','' WHERE EXISTS(SELECT 1 FROM {fromClause})";

    private static void AppendUnion(StringBuilder sql, string part) =>
        sql.Append(sql.Length > 0 ? " UNION ALL " : "").Append(part);
}
