using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.DataGeneration;

/// <summary>Reads from the catalog the tables that the user can insert into, and their constraints.</summary>
internal static class SchemaReader
{
    /// <summary>On CockroachDB, relispartition is NULL.</summary>
    private const string TablesQuery = """
        SELECT c.oid::INT8, n.nspname::TEXT, c.relname::TEXT
        FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE c.relkind IN ('r', 'p') AND c.relispartition IS NOT TRUE
          AND n.nspname NOT IN ('pg_catalog', 'information_schema', 'crdb_internal', 'pg_extension', 'pg_toast')
          AND n.nspname NOT LIKE 'pg_temp%' AND has_table_privilege(c.oid, 'INSERT')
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
               a.atthasdef
        FROM pg_catalog.pg_attribute a
        JOIN pg_catalog.pg_type t ON t.oid = a.atttypid
        LEFT JOIN pg_catalog.pg_type b ON b.oid = t.typbasetype
        LEFT JOIN pg_catalog.pg_attrdef d ON d.adrelid = a.attrelid AND d.adnum = a.attnum
        WHERE a.attnum > 0 AND NOT a.attisdropped AND a.attrelid = ANY ($1::INT8[]::OID[])
        ORDER BY a.attnum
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
        CancellationToken cancellation
    )
    {
        var tables = await connection.QueryRowsAsync(TablesQuery, ReadTable, cancellation);
        long[] ids = [.. tables.Select(table => table.Id)];
        NpgsqlParameter<long[]> IdsParameter() => new() { TypedValue = ids };
        var columns = await connection.QueryRowsAsync(ColumnsQuery, ReadColumn, cancellation, IdsParameter());
        var columnsByTable = columns.ToLookup(entry => entry.TableId, entry => entry.Column);
        var constraints = await connection.QueryRowsAsync(
            ConstraintsQuery,
            ReadConstraint,
            cancellation,
            IdsParameter()
        );
        var uniqueIndexes = await connection.QueryRowsAsync(
            UniqueIndexesQuery,
            ReadIndex,
            cancellation,
            IdsParameter()
        );
        return
        [
            .. tables.Select(table => new FillTarget(
                table.Id,
                table.Schema,
                table.Name,
                [.. columnsByTable[table.Id]],
                [
                    .. constraints
                        .Where(entry => entry.TableId == table.Id && !entry.IsCheck)
                        .Select(entry => new ForeignKey(
                            entry.Columns,
                            entry.ReferencedTableId,
                            entry.ReferencedColumns
                        )),
                ],
                [
                    .. uniqueIndexes
                        .Where(entry => entry.TableId == table.Id)
                        .Select(entry => UniqueIndex.Create(entry.Columns, entry.Definition, columnsByTable[table.Id])),
                ],
                constraints
                    .Where(entry => entry.TableId == table.Id && entry is { IsCheck: true, Columns.Length: 1 })
                    .ToLookup(entry => entry.Columns[0], entry => entry.Definition)
            )),
        ];
    }

    private static (long Id, string Schema, string Name) ReadTable(NpgsqlDataReader row) =>
        (row.GetInt64(0), row.GetString(1), row.GetString(2));

    private static (long TableId, TableColumn Column) ReadColumn(NpgsqlDataReader row) =>
        (
            row.GetInt64(0),
            new TableColumn(
                row.GetInt32(1),
                row.GetString(2),
                row.GetString(3),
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
