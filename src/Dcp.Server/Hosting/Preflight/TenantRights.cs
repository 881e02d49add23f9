using Dcp.Server.Config;

namespace Dcp.Server.Hosting;

/// <summary>The query for the ways around row-level security that the current role has.</summary>
internal static class TenantRights
{
    /// <summary>
    /// Returns one row per kind of finding, with the affected objects. A tenant can SET ROLE, so the rights of all its
    /// roles count. Needs pg_catalog first in the search path.
    /// </summary>
    internal const string Sql = """
        WITH RECURSIVE
        mine AS (SELECT * FROM pg_roles WHERE pg_has_role(session_user, oid, 'MEMBER')),
        relations AS (
            SELECT c.oid, c.oid::regclass::text AS name, relkind, relowner, relrowsecurity, relforcerowsecurity,
                nspname = 'dcp_client' AND relname = 'key' AS is_key,
                EXISTS (SELECT FROM pg_policy WHERE polrelid = c.oid) AS has_policy,
                EXISTS (
                    SELECT FROM pg_options_to_table(reloptions)
                    WHERE CASE option_name WHEN 'security_invoker' THEN option_value::bool END
                ) AS is_invoker,
                EXISTS (
                    SELECT FROM mine
                    WHERE has_any_column_privilege(mine.oid, c.oid, 'SELECT, INSERT, UPDATE')
                        OR has_table_privilege(mine.oid, c.oid, 'DELETE')
                ) AS is_usable
            FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = relnamespace
            WHERE relkind IN ('r', 'p', 'v', 'm', 'f') AND nspname !~ '^(pg_|information_schema$)'
        ),
        uses AS (
            SELECT DISTINCT ev_class AS reader, refobjid AS source
            FROM pg_rewrite AS r
            JOIN pg_depend ON classid = 'pg_rewrite'::regclass AND objid = r.oid
            WHERE refclassid = 'pg_class'::regclass AND refobjid <> ev_class
        ),
        readers(oid, source, leaks) AS (
            SELECT oid, oid, false FROM relations WHERE relrowsecurity
            UNION
            SELECT v.oid, t.oid, leaks OR v.relkind = 'm' OR (
                uses.source = t.oid AND NOT v.is_invoker
                AND (rolsuper OR rolbypassrls
                    OR (NOT t.relforcerowsecurity AND pg_has_role(v.relowner, t.relowner, 'USAGE')))
            )
            FROM readers
            JOIN uses ON uses.source = readers.oid
            JOIN relations AS v ON v.oid = reader
            JOIN relations AS t ON t.oid = readers.source
            JOIN pg_roles AS o ON o.oid = v.relowner
        ),
        family(oid) AS (
            SELECT oid FROM relations WHERE relrowsecurity
            UNION
            SELECT CASE family.oid WHEN inhparent THEN inhrelid ELSE inhparent END
            FROM family JOIN pg_inherits ON family.oid IN (inhparent, inhrelid)
        ),
        findings(kind, name) AS (
            SELECT 'role', rolname::text FROM mine
            WHERE rolsuper OR rolbypassrls OR rolcreaterole OR rolreplication
                OR rolname IN ('pg_read_server_files', 'pg_write_server_files', 'pg_execute_server_program')
            UNION SELECT 'key', name FROM relations WHERE is_key AND is_usable AND (has_policy OR NOT relrowsecurity)
            UNION SELECT 'key', v.name FROM readers JOIN relations AS v USING (oid)
            WHERE leaks AND is_usable AND source IN (SELECT oid FROM relations WHERE is_key)
            UNION SELECT 'bare key', name FROM relations WHERE is_key AND NOT relrowsecurity AND NOT is_usable
            UNION SELECT 'owner', name FROM relations
            WHERE (relrowsecurity OR is_key) AND relowner IN (SELECT oid FROM mine)
            UNION SELECT 'owner', p.oid::regprocedure::text
            FROM pg_proc AS p JOIN pg_namespace AS n ON n.oid = pronamespace
            WHERE nspname = 'dcp_client' AND proowner IN (SELECT oid FROM mine)
            UNION SELECT 'owner', 'schema dcp_client' FROM pg_namespace
            WHERE nspname = 'dcp_client' AND nspowner IN (SELECT oid FROM mine)
            UNION SELECT 'rights', name FROM relations AS t, mine
            WHERE (relrowsecurity OR is_key) AND (has_table_privilege(mine.oid, t.oid, 'TRUNCATE, TRIGGER')
                OR has_any_column_privilege(mine.oid, t.oid, 'REFERENCES'))
            UNION SELECT CASE WHEN has_policy OR oid IN (SELECT oid FROM family) THEN 'off' ELSE 'shared' END, name
            FROM relations WHERE relkind IN ('r', 'p', 'f') AND is_usable AND NOT relrowsecurity AND NOT is_key
            UNION SELECT 'view', name FROM readers JOIN relations USING (oid) WHERE leaks AND is_usable
            UNION SELECT 'create', 'schema ' || quote_ident(nspname) FROM pg_namespace AS n, mine
            WHERE nspname !~ '^pg_' AND has_schema_privilege(mine.oid, n.oid, 'CREATE')
            UNION SELECT lower(what), 'database ' || quote_ident(current_database())
            FROM mine, unnest(ARRAY['CREATE', 'TEMPORARY']) AS what
            WHERE has_database_privilege(mine.oid, current_database(), what)
            UNION SELECT 'function', proname::text FROM pg_proc AS p, mine
            WHERE proname IN (
                    'pg_cancel_backend', 'pg_terminate_backend', 'lo_creat', 'lo_create', 'lo_from_bytea', 'lo_import'
                ) AND has_function_privilege(mine.oid, p.oid, 'EXECUTE')
            UNION SELECT 'setting', 'row_security' WHERE NOT current_setting('row_security')::bool
            UNION SELECT 'unused', 'dcp_client.name()' WHERE NOT EXISTS (
                SELECT FROM pg_depend
                JOIN pg_proc AS p ON refclassid = 'pg_proc'::regclass AND p.oid = refobjid
                JOIN pg_namespace AS n ON n.oid = pronamespace
                WHERE nspname = 'dcp_client' AND proname = 'name'
                    AND classid IN ('pg_policy'::regclass, 'pg_proc'::regclass)
            )
        )
        SELECT kind, array_to_string((array_agg(name ORDER BY name))[:10], ', ')
            || CASE WHEN count(*) > 10 THEN ' and ' || count(*) - 10 || ' more' ELSE '' END
        FROM findings GROUP BY kind ORDER BY kind
        """;

    /// <summary>Reports one row of the result, with its remedy.</summary>
    internal static void Report(string? kind, string? objectNames, EntryProblems problems)
    {
        switch (kind)
        {
            case "role":
                problems.Error(
                    $"tenants can bypass all policies as role {objectNames}: give the pool an ordinary role"
                );
                break;
            case "key":
                problems.Error(
                    $"tenants can access the signing key in {objectNames}: revoke their privileges and generate a new key"
                );
                break;
            case "owner":
                problems.Error($"the pool's role owns {objectNames}, so tenants can bypass policies: change the owner");
                break;
            case "rights":
                problems.Error($"policies do not cover TRUNCATE, TRIGGER and REFERENCES: revoke them on {objectNames}");
                break;
            case "off":
                problems.Error($"tenants see all rows of {objectNames}: ALTER TABLE ... ENABLE ROW LEVEL SECURITY");
                break;
            case "bare key":
                problems.Warning(
                    $"any grant would expose the key: ALTER TABLE {objectNames} ENABLE ROW LEVEL SECURITY"
                );
                break;
            case "view":
                problems.Warning(
                    $"policies do not apply through {objectNames}: set security_invoker, or revoke access"
                );
                break;
            case "create":
                problems.Warning($"tenants can create objects that others use: revoke CREATE on {objectNames}");
                break;
            case "temporary":
                problems.Warning($"tenants can create temporary tables: revoke TEMPORARY on {objectNames}");
                break;
            case "function":
                problems.Warning($"tenants can use functions against each other: revoke EXECUTE on {objectNames}");
                break;
            case "setting":
                problems.Warning(
                    $"{objectNames} is off, so queries with policies fail: ALTER ROLE ... RESET {objectNames}"
                );
                break;
            case "unused":
                problems.Warning($"no policy calls {objectNames}");
                break;
            default:
                problems.Note($"all tenants share these tables, which have no policies: {objectNames}");
                break;
        }
    }
}
