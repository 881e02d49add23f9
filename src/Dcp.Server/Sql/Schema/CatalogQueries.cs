using System.Globalization;

namespace Dcp.Server.Sql;

/// <summary>
/// The queries for a PostgreSQL catalog. They return plain rows, and after the first time only those that have
/// changed. The first column of each row names its <see cref="Part"/>. No query locks a user's table.
/// </summary>
internal static class CatalogQueries
{
    /// <summary>
    /// Transaction ids wrap around, so they can only be compared if they are less than half the range apart.
    /// </summary>
    internal const long MaxXidDistance = 1_000_000_000;

    /// <summary>Objects with smaller ids are PostgreSQL's own.</summary>
    private const string FirstUserOid = "16384";

    /// <summary>
    /// Makes a query independent of the settings that the server's last client has left. Clients need the server, so
    /// it does not wait for a catalog table that VACUUM FULL or REINDEX has locked. Only a superuser could lift
    /// temp_file_limit, so it gets enough memory to need no file. A path without pg_temp would search that first.
    /// </summary>
    internal const string SetupSql =
        "SET LOCAL statement_timeout=0;SET LOCAL lock_timeout=50;"
        + "SET LOCAL search_path=pg_catalog,pg_temp;SET LOCAL jit=off;SET LOCAL work_mem=65536;"
        + "SET LOCAL max_parallel_workers_per_gather=0;";

    /// <summary>
    /// On a primary, the response changes whenever a transaction ends that has written. It needs no <see
    /// cref="SetupSql"/>.
    /// </summary>
    internal const string SelectSnapshot = "SELECT pg_catalog.txid_current_snapshot()";

    /// <summary>
    /// The transaction snapshot as a column. Null on a standby, whose snapshots do not list running transactions.
    /// </summary>
    internal const string SnapshotColumn =
        "CASE WHEN NOT pg_catalog.pg_is_in_recovery() THEN pg_catalog.txid_current_snapshot() END";

    /// <summary>Each insert, update and delete changes this sum, whatever the order of the rows.</summary>
    private const string RowChecksum = "sum(hashtext(xmin::text))";

    /// <summary>The letters of <see cref="FunctionProperty"/> that apply to a function.</summary>
    private const string FunctionFlags =
        "concat(CASE WHEN proargtypes::oid[] && '{2275,2281}' OR prolang IN (12,13) AND EXISTS(SELECT FROM pg_type t "
        + "WHERE t.oid=prorettype AND typtype='p' AND typname !~ '^(void|record|any)') THEN 's' END,"
        + "CASE WHEN pronargs=1 AND EXISTS(SELECT FROM pg_type t WHERE t.oid=proargtypes[0] AND typtype IN ('c','p')) "
        + "THEN 'r' END,CASE WHEN prosecdef THEN 'd' END,CASE WHEN provariadic<>0 THEN 'v' END)";

    private const string ExtensionName =
        "(SELECT min(extname::text) FROM pg_depend d JOIN pg_extension e ON e.oid=refobjid "
        + "WHERE classid='pg_proc'::regclass AND objid=x.oid AND deptype='e')";

    /// <summary>The <see cref="RelationClass"/> of a relation.</summary>
    private const string RelationClassLetter =
        "CASE WHEN relpersistence<>'u' THEN relkind WHEN relkind='r' "
        + "AND relnamespace=(SELECT extnamespace FROM pg_extension WHERE extname='pgtt') THEN 'G' ELSE 'S' END";

    /// <summary>The types of the arguments that have no default.</summary>
    private const string InputTypes = "array_to_string((proargtypes::oid[])[0:pronargs-pronargdefaults-1],' ')";

    /// <summary>The built-in function for which one in the language internal is another name.</summary>
    private const string AliasedFunction =
        "CASE WHEN prolang=12 AND prosrc<>'aggregate_dummy' THEN (SELECT jsonb_object_agg(b.prosrc,b.oid::text) "
        + $"FROM pg_proc b WHERE b.oid<{FirstUserOid} AND b.prolang=12)->>prosrc END";

    /// <summary>The <see cref="SchemaRows.Operator.Reach"/> of an operator.</summary>
    private const string OperatorReach =
        $"coalesce((SELECT CASE WHEN greatest(x.oprleft,x.oprright)<{FirstUserOid} THEN 'e' ELSE 't' END "
        + $"FROM pg_operator b,least(nullif(x.oprleft,0),x.oprright) o WHERE b.oprname=x.oprname AND b.oid<{FirstUserOid} "
        + $"AND (o>={FirstUserOid} OR greatest(x.oprleft,x.oprright)<{FirstUserOid} OR b.oprleft=o AND b.oprright=o) "
        + "LIMIT 1),'s')";

    /// <summary>A longer function counts as unknown, because a row must fit into one message that dcp reads.</summary>
    internal const string MaxSourceLength = "900000";

    internal const char FunctionKind = 'f',
        RelationKind = 'r',
        TypeKind = 'y',
        OperatorKind = 'o',
        SequenceKind = 's',
        IndexKind = 'x',
        TriggerKind = 't';

    /// <summary>
    /// The catalog tables to read. Those without a named kind yield a <see cref="SchemaRows.Link"/>: an owner, the kind
    /// of use that triggers the link, and the objects that it uses.
    /// </summary>
    internal static readonly Part[] Parts =
    [
        new(
            FunctionKind,
            "pg_proc",
            $"oid>={FirstUserOid}",
            $"proname,provolatile,concat_ws(' ',{FunctionFlags},{InputTypes}),concat_ws(' ',"
                + $"CASE WHEN prorettype>={FirstUserOid} THEN 'y'||prorettype END,{AliasedFunction},"
                + $"{DependencyIds("concat(proargdefaults,{Body})")}),"
                + "(SELECT lanname FROM pg_language l WHERE l.oid=prolang),"
                + $"CASE WHEN prolang IN (12,13) THEN '' WHEN octet_length(prosrc)<{MaxSourceLength} THEN prosrc END,"
                + "array_to_string(proargnames,','),array_to_string(coalesce(proallargtypes,proargtypes::oid[]),','),"
                + ExtensionName
        ),
        new(
            RelationKind,
            "pg_class",
            $"relkind IN ('r','p','v','m','f','S','c') AND oid>={FirstUserOid}",
            $"relname,{RelationClassLetter},"
                + "(SELECT concat_ws(' ',t.oid,typarray) FROM pg_type t WHERE t.oid=reltype),relpersistence<>'t'"
        ),
        new(
            TriggerKind,
            "pg_trigger",
            $"(tgfoid>={FirstUserOid} OR tgqual IS NOT NULL)",
            $"tgrelid,CASE WHEN tgdeferrable THEN 'f' ELSE 'w' END,concat_ws(' ',tgfoid,{DependencyIds("tgqual")}),tgtype"
        ),
        new(
            'w',
            "pg_rewrite",
            $"oid>={FirstUserOid}",
            $"ev_class,CASE ev_type WHEN '1' THEN 'v' ELSE 'w' END,{DependencyIds("ev_action")}"
        ),
        new(
            'd',
            "pg_attrdef",
            "true",
            "adrelid,'w',concat_ws(' ',(SELECT string_agg('s'||refobjid,' ') FROM pg_depend WHERE objid=x.oid "
                + "AND classid='pg_attrdef'::regclass AND refclassid='pg_class'::regclass AND refobjsubid=0),"
                + $"{DependencyIds("adbin")})"
        ),
        new(
            SequenceKind,
            "pg_sequence",
            "true",
            "CASE WHEN seqcache=1 THEN 0 WHEN seqmax>2^48 THEN 1 ELSE 2 END,"
                + "(SELECT min(refobjid) FROM pg_depend WHERE classid='pg_class'::regclass AND objid=seqrelid AND deptype='i')",
            "seqrelid"
        ),
        // A foreign key writes only with CASCADE, SET NULL or SET DEFAULT.
        new(
            'c',
            "pg_constraint",
            "(conbin IS NOT NULL OR confupdtype IN ('c','n','d') OR confdeltype IN ('c','n','d')) "
                + $"AND oid>={FirstUserOid}",
            "CASE contype WHEN 'f' THEN confrelid ELSE greatest(conrelid,contypid) END,"
                + "CASE WHEN conrelid=0 THEN 'y' WHEN contype='f' THEN 'k' ELSE 'w' END,"
                + $"CASE contype WHEN 'f' THEN 'r'||conrelid ELSE {DependencyIds("conbin")} END"
        ),
        new('p', "pg_policy", "true", $"polrelid,'u',{DependencyIds("concat(polqual,polwithcheck)")}"),
        new('i', "pg_inherits", "true", "inhparent,'v','r'||inhrelid", "inhrelid::int8*4096+inhseqno"),
        new(
            IndexKind,
            "pg_index",
            $"(indexprs IS NOT NULL OR indpred IS NOT NULL) AND indexrelid>={FirstUserOid}",
            $"indrelid,'w',{DependencyIds("concat(indexprs,indpred)")}",
            "indexrelid"
        ),
        new(
            'a',
            "pg_aggregate",
            $"aggfnoid::oid>={FirstUserOid}",
            "aggfnoid::oid,'c',concat_ws(' ',aggtransfn::oid,aggfinalfn::oid,aggcombinefn::oid,"
                + "aggmtransfn::oid,aggminvtransfn::oid,aggmfinalfn::oid)",
            "aggfnoid::oid"
        ),
        new(
            OperatorKind,
            "pg_operator",
            $"oid>={FirstUserOid}",
            $"oprname,{OperatorReach},oprleft,oprright,"
                + "concat(oprcode::oid,' y',oprleft,' y',oprright,' y',oprresult)"
        ),
        // A cast needs both of its types. The newer one is the one that fewer statements use.
        new('k', "pg_cast", $"oid>={FirstUserOid}", "greatest(castsource,casttarget),'o',castfunc"),
        new(
            TypeKind,
            "pg_type",
            $"oid>={FirstUserOid} AND typrelid=0 AND (typelem=0 OR typarray<>0)",
            "typname,typarray,concat_ws(' ',(SELECT string_agg('y'||refobjid,' ') FROM pg_depend "
                + "WHERE classid='pg_type'::regclass AND objid=x.oid AND refclassid=classid),"
                + $"{DependencyIds("typdefaultbin")})"
        ),
        new(
            'l',
            "pg_depend",
            $"refclassid='pg_type'::regclass AND refobjid>={FirstUserOid} AND classid='pg_class'::regclass AND objsubid>0",
            "objid,'l','y'||refobjid",
            "objid::int8*4096+objsubid"
        ),
        new('e', "pg_event_trigger", "true", "0,'d',evtfoid"),
    ];

    /// <summary>The functions alone, which is quicker and needs fewer tables than all <see cref="Parts"/>.</summary>
    internal static readonly Part[] FunctionParts =
    [
        Parts[0] with
        {
            Columns = Parts[0].Columns[..^ExtensionName.Length] + "NULL",
        },
    ];

    /// <summary>The views and defaults that call set_config themselves.</summary>
    internal static readonly Part[] SetConfigParts =
    [
        new(
            'w',
            "pg_rewrite",
            $"oid>={FirstUserOid} AND ev_action ~ ':funcid {ObjectIds.SetConfigOid} '",
            "0,'e',ev_action"
        ),
        new('d', "pg_attrdef", $"adbin ~ ':funcid {ObjectIds.SetConfigOid} '", "0,'e',adbin"),
    ];

    /// <summary>
    /// Ask for the <see cref="ObjectIds"/> of the expressions that read or change a setting. None needs pg_proc, and
    /// each needs only one table, because a role may lack others too.
    /// </summary>
    internal static IEnumerable<string> SettingUseQueries =>
        from source in ((string Table, string Tree)[])
            [
                ("pg_attrdef", "adbin"),
                ("pg_rewrite", "ev_action"),
                ("pg_policy", "concat(polqual,polwithcheck)"),
                ("pg_constraint", "conbin"),
            ]
        select $"{SetupSql}SELECT DISTINCT {DependencyIds(source.Tree)} FROM {source.Table} WHERE oid>={FirstUserOid} "
            + $"AND {source.Tree} ~ ':funcid ({ObjectIds.CurrentSettingOid}|{ObjectIds.OptionalSettingOid}|{ObjectIds.SetConfigOid}) '";

    /// <summary>
    /// PostgreSQL's own functions: id, name, volatility and flags. Then the id of pg_settings, and the settings that a
    /// session can change.
    /// </summary>
    internal static string SelectBuiltIns { get; } =
        $"{SetupSql}SELECT 'b',oid,proname,provolatile,CASE provolatile WHEN 'v' THEN {FunctionFlags} ELSE '' END "
        + $"FROM pg_proc WHERE oid<{FirstUserOid};SELECT 'b','pg_settings'::regclass::oid,string_agg(name,' ') "
        // Superuser string settings are paths and libraries, which others may not even read. Distributions add their
        // own.
        + "FROM pg_settings WHERE name !~ '[.]|^transaction_[dir]' "
        + "AND (context='user' OR context='superuser' AND (vartype<>'string' OR name='lc_messages'))"
        + $";{SelectSettingContexts}";

    /// <summary>
    /// The settings that need no privilege, and those of preloaded modules. It has to follow <see cref="SetupSql"/>.
    /// </summary>
    internal const string SelectSettingContexts =
        "SELECT 'b',string_agg(name||'='||context,' ') FROM pg_settings WHERE context='user' OR name ~ '[.]'";

    /// <summary>
    /// Asks for the <see cref="SelectSnapshot"/>, and for the sum of the checksums that <see
    /// cref="SelectChangeSummary"/> has for each part. It has to follow <see cref="SetupSql"/>.
    /// </summary>
    internal static string SelectChecksum { get; } =
        $"SELECT {SnapshotColumn},{RowChecksum} FROM (SELECT xmin FROM {CancelRights.Table} UNION ALL "
        + string.Join(" UNION ALL ", from part in Parts select $"SELECT xmin FROM {part.Table} WHERE {part.Filter}")
        + ") x";

    /// <summary>
    /// Builds the query that summarizes catalog changes. The first row has the oldest running transaction, the identity
    /// of a primary, the number of PostgreSQL's own functions, and the <see cref="SelectSnapshot"/>. Each part has a
    /// row with the numbers of all its rows and of the changed ones, and with their checksum. The
    /// <see cref="CancelRights"/> come last.
    /// </summary>
    /// <param name="sinceXid">The oldest transaction whose changes may be unknown; null if all are.</param>
    internal static string SelectChangeSummary(long? sinceXid) =>
        $"{SetupSql}SELECT 'n',txid_snapshot_xmin(txid_current_snapshot()),CASE WHEN NOT pg_is_in_recovery() "
        + "THEN concat(extract(epoch FROM pg_postmaster_start_time()),' ',"
        + "(SELECT oid FROM pg_database WHERE datname=current_database())) END,"
        + $"(SELECT count(*) FROM pg_proc WHERE oid<{FirstUserOid}),{SnapshotColumn};"
        + string.Join(
            " UNION ALL ",
            from part in Parts
            select $"SELECT '{part.Kind}',count(*),count(*) FILTER (WHERE {ChangedSince(sinceXid)}),{RowChecksum} "
                + $"FROM {part.Table} WHERE {part.Filter}"
        )
        + $";{CancelRights.SelectRows}";

    /// <summary>Parses a count or a sum. The sum of no rows is NULL.</summary>
    internal static long ParseNumber(string? cell) => cell is null ? 0 : long.Parse(cell, CultureInfo.InvariantCulture);

    /// <summary>Asks for the changed rows of these parts.</summary>
    /// <param name="sinceXid">Null asks for all rows, and then the query does not use xmin.</param>
    /// <param name="hasSqlBodies">PostgreSQL 14 and later: functions may have a parsed body.</param>
    internal static string SelectRows(IEnumerable<Part> parts, long? sinceXid, bool hasSqlBodies) =>
        SelectRowsWhere(parts, ChangedSince(sinceXid), hasSqlBodies);

    /// <summary>
    /// Asks for the changed functions. The query may run months later, or on a restored database. If the transaction
    /// ids can no longer be compared then, it returns all functions.
    /// </summary>
    internal static string SelectChangedFunctions(long sinceXid, bool hasSqlBodies) =>
        SelectRowsWhere(
            Parts[..1],
            $"({ChangedSince(sinceXid)} OR (SELECT txid_snapshot_xmax(txid_current_snapshot()) "
                + $"NOT BETWEEN {sinceXid} AND {sinceXid + MaxXidDistance}))",
            hasSqlBodies
        );

    /// <summary>Asks for the functions that are newer than the one with this id, or have one of these names.</summary>
    internal static string SelectNewerFunctions(uint id, IEnumerable<string> names, bool hasSqlBodies) =>
        SelectRowsWhere(FunctionParts, $"(oid>{id} OR proname{IsAmong(names)})", hasSqlBodies);

    /// <summary>Asks for each of these names that a function has, and for the checksum of those functions.</summary>
    internal static string SelectFunctionVersions(IEnumerable<string> names) =>
        $"{SetupSql}SELECT proname,{RowChecksum} FROM pg_proc WHERE proname{IsAmong(names)} GROUP BY 1";

    /// <summary>Asks whether a function or relation that is not built in has one of these names.</summary>
    internal static string SelectHasUserObjects(IEnumerable<string> names)
    {
        var condition = $"{IsAmong(names)} AND oid>={FirstUserOid}";
        return $"{SetupSql}SELECT EXISTS(SELECT FROM pg_proc WHERE proname{condition}) "
            + $"OR EXISTS(SELECT FROM pg_class WHERE relname{condition})";
    }

    internal static string IsAmong(IEnumerable<string> names) =>
        $"=ANY(ARRAY[{string.Join(',', names.Select(Quote.Literal))}]::name[])";

    private static string SelectRowsWhere(IEnumerable<Part> parts, string condition, bool hasSqlBodies) =>
        SetupSql
        + string.Concat(
                from part in parts
                select $"SELECT '{part.Kind}',{part.IdColumn},{part.Columns} FROM {part.Table} x WHERE {part.Filter} AND {condition};"
            )
            .Replace("{Body}", hasSqlBodies ? "prosqlbody" : "NULL", StringComparison.Ordinal);

    /// <summary>Asks for the ids of all rows of these parts, many in each row, to find those that are gone.</summary>
    internal static string SelectIds(IEnumerable<Part> parts) =>
        SetupSql
        + string.Concat(
            from part in parts
            select $"SELECT '{part.Kind}',string_agg(id::text,' ') FROM (SELECT ({part.IdColumn})::int8 AS id "
                + $"FROM {part.Table} WHERE {part.Filter}) x GROUP BY id%64;"
        );

    /// <summary>
    /// Frozen rows keep their transaction's number, so some very old ones look new. That is harmless.
    /// </summary>
    private static string ChangedSince(long? sinceXid) =>
        sinceXid is { } xid ? $"(age(xmin)<=(SELECT age('{(uint)xid}'::xid)) AND age(xmin)>=0)" : "true";

    /// <summary>
    /// The objects in a parsed expression, for <see cref="ObjectIds.Parse"/>. CURRENT_USER and its relatives have the
    /// type name, and count as the function current_user.
    /// </summary>
    private static string DependencyIds(string nodeTree) =>
        $"CASE WHEN {nodeTree}::text<>'' THEN (SELECT concat_ws(' ',string_agg(item,' '),"
        + $"string_agg(CASE WHEN item IN ('{ObjectIds.CurrentSettingOid}','{ObjectIds.OptionalSettingOid}') "
        + $"THEN CASE item WHEN '{ObjectIds.OptionalSettingOid}' THEN 'm' ELSE 'n' END"
        + "||translate(substring(part from '^[^{]*[{]CONST [^{]*[[] ([-0-9 ]*) []]'),' ',',') END,' '),"
        + $"CASE WHEN bool_or(item='{ObjectIds.SetConfigOid}') AND octet_length({nodeTree}::text)<{MaxSourceLength} "
        + $"THEN {nodeTree}::text END) FROM unnest((string_to_array(replace(replace(replace(replace("
        + $"{WithoutHarmlessTests($"{nodeTree}::text")},"
        + "'fnoid ','funcid '),':relid ','funcid r'),':resulttype ','funcid y'),':type 19 ','funcid 745 '),"
        + "'funcid '))[2:]) part,split_part(part,' ',1) item) END";

    /// <summary>
    /// Makes <c>nullif(current_setting(…, true), '')</c> and such a coalesce calls of the function with one argument,
    /// because they give the same result for an undefined setting and an empty one.
    /// </summary>
    private static string WithoutHarmlessTests(string tree) =>
        $"CASE WHEN strpos({tree},'funcid {ObjectIds.OptionalSettingOid} ')=0 THEN {tree} ELSE regexp_replace({tree},"
        + $"'[{{](NULLIF|COALESCE)EXPR [^{{]*[{{]FUNCEXPR :funcid {ObjectIds.OptionalSettingOid} "
        + "(?=([^{]*[{]CONST [^}]*[}]){2}[^{]*[{]CONST [^}]*value 4 [[])',"
        + $"'funcid {ObjectIds.CurrentSettingOid} ','g') END";

    /// <summary>One table of the catalog, and the columns that matter.</summary>
    internal sealed record Part(char Kind, string Table, string Filter, string Columns, string IdColumn = "oid");
}
