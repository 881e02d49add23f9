using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>Reads from the catalog the tables that the user can insert into or read, and their constraints.</summary>
internal static class SchemaReader
{
    /// <summary>On CockroachDB, relispartition is NULL.</summary>
    private const string TablesQuery = """
        SELECT c.oid::INT8, n.nspname::TEXT, c.relname::TEXT, has_table_privilege(c.oid, 'INSERT')
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p') AND c.relispartition IS NOT TRUE
          AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'crdb_internal', 'pg_extension', 'pg_toast')
          AND n.nspname NOT LIKE 'pg_temp%' AND has_schema_privilege(n.oid, 'USAGE')
          AND (has_table_privilege(c.oid, 'INSERT') OR has_table_privilege(c.oid, 'SELECT'))
        ORDER BY n.nspname, c.relname
        """;

    private const string ColumnsQuery = """
        SELECT a.attrelid::INT8, a.attnum::INT4, a.attname::TEXT,
               (CASE WHEN t.typtype = 'd' THEN b.typname ELSE t.typname END)::TEXT,
               (CASE WHEN t.typtype = 'd' THEN t.typtypmod ELSE a.atttypmod END)::INT4,
               a.attnotnull OR t.typnotnull,
               a.attidentity <> '' OR a.attgenerated <> '' OR coalesce(pg_get_expr(d.adbin, d.adrelid), '')
                   ~ '^(nextval|gen_random_uuid|uuid_generate|uuidv|unique_rowid|unordered_unique_rowid)',
               ARRAY(SELECT e.enumlabel::TEXT FROM pg_catalog.pg_enum e WHERE e.enumtypid = t.oid ORDER BY e.enumsortorder),
               a.atthasdef, format_type(a.atttypid, a.atttypmod)
        FROM pg_catalog.pg_attribute a
        JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
        LEFT JOIN pg_catalog.pg_type b ON b.oid = t.typbasetype
        LEFT JOIN pg_catalog.pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
        WHERE a.attnum > 0 AND NOT a.attisdropped AND a.attrelid = ANY ($1::INT8[]::OID[])
        ORDER BY a.attnum
        """;

    /// <summary>PostgreSQL only.</summary>
    private const string ExtensionTablesQuery = """
        SELECT objid::INT8 FROM pg_catalog.pg_depend WHERE classid = 'pg_catalog.pg_class'::regclass AND deptype = 'e'
        """;

    /// <summary>PostgreSQL only. Lists each column's domains from the outermost, and then their base type.</summary>
    private const string DomainsQuery = """
        WITH RECURSIVE layers AS (
            SELECT a.attrelid, a.attnum, a.atttypid AS typid, 0 AS depth
            FROM pg_catalog.pg_attribute a JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
            WHERE t.typtype = 'd' AND a.attrelid = ANY ($1::INT8[]::OID[])
          UNION ALL
            SELECT l.attrelid, l.attnum, t.typbasetype, l.depth + 1
            FROM layers l JOIN pg_catalog.pg_type t ON t.oid = l.typid WHERE t.typtype = 'd')
        SELECT l.attrelid::INT8, l.attnum::INT4, t.typname::TEXT, t.typtypmod, t.typnotnull,
               ARRAY(SELECT e.enumlabel::TEXT FROM pg_catalog.pg_enum e WHERE e.enumtypid = t.oid ORDER BY e.enumsortorder),
               ARRAY(SELECT pg_get_constraintdef(c.oid) FROM pg_catalog.pg_constraint c WHERE c.contypid = t.oid AND c.contype = 'c')
        FROM layers l JOIN pg_catalog.pg_type t ON t.oid = l.typid
        ORDER BY l.depth
        """;

    private const string ConstraintsQuery = """
        SELECT conrelid::INT8, contype::TEXT, conkey::INT4[], confrelid::INT8, coalesce(confkey, '{}')::INT4[],
               pg_get_constraintdef(oid)
        FROM pg_catalog.pg_constraint
        WHERE contype IN ('f', 'c') AND conkey IS NOT NULL AND conrelid = ANY ($1::INT8[]::OID[])
        """;

    /// <summary>An exclusion constraint that compares for equality is a unique index.</summary>
    private const string UniqueIndexesQuery = """
        SELECT indrelid::INT8, string_to_array(indkey::TEXT, ' ')::INT4[], indnkeyatts::INT4, pg_get_indexdef(indexrelid)
        FROM pg_catalog.pg_index
        WHERE (indisunique OR indisexclusion) AND indrelid = ANY ($1::INT8[]::OID[])
        """;

    public static async Task<IReadOnlyList<FillTarget>> ReadAsync(
        NpgsqlConnection connection,
        Dialect dialect,
        CancellationToken cancellation
    )
    {
        var isPostgres = dialect == Dialect.PostgreSql;
        await using var transaction = isPostgres ? await connection.BeginTransactionAsync(cancellation) : null;

        // The dates in constraints are printed in the session's style.
        if (isPostgres)
            await connection.RunAsync("SET LOCAL DateStyle = ISO", cancellation);
        var tables = await connection.QueryRowsAsync(TablesQuery, ReadTable, cancellation);
        long[] ids = [.. tables.Select(table => table.Id)];
        var tableIds = ids.ToHashSet();
        var columns = (await QueryAsync(ColumnsQuery, ReadColumn)).ToLookup(row => row.TableId, row => row.Column);
        var constraints = (await QueryAsync(ConstraintsQuery, ReadConstraint)).ToLookup(row => row.TableId);
        var indexes = (await QueryAsync(UniqueIndexesQuery, ReadIndex)).ToLookup(row => row.TableId);
        var domains = (isPostgres ? await QueryAsync(DomainsQuery, ReadDomain) : []).ToLookup(row =>
            (row.TableId, row.ColumnNumber)
        );
        HashSet<long> extensionTableIds = isPostgres
            ? [.. await connection.QueryRowsAsync(ExtensionTablesQuery, row => row.GetInt64(0), cancellation)]
            : [];
        return
        [
            .. tables.Select(table => new FillTarget(
                table.Id,
                table.Schema,
                table.Name,
                [.. columns[table.Id].Select(column => domains[(table.Id, column.Number)].Aggregate(column, Apply))],
                GetForeignKeys([.. constraints[table.Id].Where(row => !row.IsCheck)], tableIds),
                [
                    .. indexes[table.Id]
                        .Select(row => UniqueIndex.Create(row.Columns, row.Definition, columns[table.Id])),
                ],
                constraints[table.Id]
                    .Where(row => row is { IsCheck: true, Columns.Length: 1 })
                    .ToLookup(row => row.Columns[0], row => row.Definition)
            )
            {
                CanInsert = table.CanInsert,
                BelongsToExtension = extensionTableIds.Contains(table.Id),
            }),
        ];

        Task<List<T>> QueryAsync<T>(string sql, Func<NpgsqlDataReader, T> readRow) =>
            connection.QueryRowsAsync(sql, readRow, cancellation, new NpgsqlParameter<long[]> { TypedValue = ids });
    }

    /// <summary>A key to a partitioned table has a copy for each partition, which is not among the tables.</summary>
    private static ForeignKey[] GetForeignKeys(ConstraintRow[] keys, HashSet<long> tableIds) =>
        [
            .. from key in keys
            where
                tableIds.Contains(key.ReferencedTableId)
                || !keys.Any(other =>
                    tableIds.Contains(other.ReferencedTableId) && other.Columns.SequenceEqual(key.Columns)
                )
            select new ForeignKey(key.Columns, key.ReferencedTableId, key.ReferencedColumns),
        ];

    private static TableColumn Apply(TableColumn column, DomainRow layer) =>
        column with
        {
            Type = layer.Type,
            TypeModifier = layer.TypeModifier < 0 ? column.TypeModifier : layer.TypeModifier,
            IsNotNull = column.IsNotNull || layer.IsNotNull,
            EnumLabels = layer.EnumLabels,
            DomainChecks = [.. column.DomainChecks, .. layer.Checks],
        };

    private static (long Id, string Schema, string Name, bool CanInsert) ReadTable(NpgsqlDataReader row) =>
        (row.GetInt64(0), row.GetString(1), row.GetString(2), row.GetBoolean(3));

    private static DomainRow ReadDomain(NpgsqlDataReader row) =>
        new(
            row.GetInt64(0),
            row.GetInt32(1),
            row.GetString(2),
            row.GetInt32(3),
            row.GetBoolean(4),
            row.GetFieldValue<string[]>(5),
            row.GetFieldValue<string[]>(6)
        );

    private static (long TableId, TableColumn Column) ReadColumn(NpgsqlDataReader row) =>
        (
            row.GetInt64(0),
            new TableColumn(
                row.GetInt32(1),
                row.GetString(2),
                row.GetString(3),
                row.GetString(9),
                row.GetInt32(4),
                row.GetBoolean(5),
                row.GetBoolean(6),
                row.GetFieldValue<string[]>(7),
                row.GetBoolean(8)
            )
        );

    private static ConstraintRow ReadConstraint(NpgsqlDataReader row) =>
        new(
            row.GetInt64(0),
            row.GetString(1) == "c",
            row.GetFieldValue<int[]>(2),
            row.GetInt64(3),
            row.GetFieldValue<int[]>(4),
            row.GetString(5)
        );

    /// <summary>The columns of INCLUDE follow those of the key, and do not count for uniqueness.</summary>
    private static (long TableId, int[] Columns, string Definition) ReadIndex(NpgsqlDataReader row) =>
        (row.GetInt64(0), [.. row.GetFieldValue<int[]>(1).Take(row.GetInt32(2))], row.GetString(3));

    /// <summary>A domain of a column, or the base type below its domains.</summary>
    private sealed record DomainRow(
        long TableId,
        int ColumnNumber,
        string Type,
        int TypeModifier,
        bool IsNotNull,
        string[] EnumLabels,
        string[] Checks
    );

    /// <param name="Definition">The constraint's definition.</param>
    private sealed record ConstraintRow(
        long TableId,
        bool IsCheck,
        int[] Columns,
        long ReferencedTableId,
        int[] ReferencedColumns,
        string Definition
    );
}
