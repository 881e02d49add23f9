using System.Text;
using Dcp.Server.Sql;

namespace Dcp.Server.Pools;

/// <summary>
/// The tables whose columns differ between schemas, although one PL/pgSQL function has variables of their types. A
/// backend keeps the types of the first call. A layout is a number for the columns that a search_path finds, and for
/// the values of the <see cref="ConstantSettings"/>, which a backend keeps in the same way. Immutable.
/// </summary>
internal sealed class RowLayouts
{
    /// <summary>The layout of a path that finds none of the tables.</summary>
    internal const long None = 0;

    /// <summary>Stands for an unknown layout, or for several.</summary>
    internal const long Mixed = -1;

    /// <summary>For each table, a hash of its columns in each schema.</summary>
    private readonly Dictionary<string, long>.AlternateLookup<ReadOnlySpan<char>>[] _tables;

    private RowLayouts(IGrouping<string, (string Schema, long Hash)>[] tables, string[] constantSettings)
    {
        ConstantSettings = constantSettings;
        Key = string.Join(',', tables.Select(table => table.Key).Concat(constantSettings));
        _tables = Array.ConvertAll(tables, table =>
            table
                .ToDictionary(row => row.Schema, row => row.Hash, StringComparer.Ordinal)
                .GetAlternateLookup<ReadOnlySpan<char>>()
        );
    }

    /// <summary>Layouts can only be compared if they are for the same tables, which this names.</summary>
    internal string Key { get; }

    /// <inheritdoc cref="TaintedCode.ConstantSettings"/>
    internal string[] ConstantSettings { get; }

    internal bool DependsOnPath => _tables is not [];

    /// <summary>One of the tables is in a schema that "$user" can mean.</summary>
    internal bool DependsOnRole { get; private init; }

    /// <summary>A user's function may set search_path, and not only the role or other settings.</summary>
    internal bool HasPathCode { get; private init; }

    /// <summary>Asks for each such table's name, schema and hash of columns, and for the two flags.</summary>
    internal static string GetSql(SharedRowType[] types) =>
        $"{CatalogQueries.SetupSql}SELECT relname,nspname,(SELECT hashtextextended(string_agg(concat_ws(' ',attname,"
        + $"typname,atttypmod),',' ORDER BY CASE WHEN relname{IsAmong(types.Where(type => type.UsesOrder))} "
        + "THEN attnum END,attname),0) FROM pg_attribute JOIN pg_type t ON t.oid=atttypid WHERE attrelid=c.oid "
        + "AND attnum>0 AND NOT attisdropped),EXISTS(SELECT FROM pg_roles WHERE rolname=nspname),"
        + "EXISTS(SELECT FROM pg_proc p WHERE oid>=16384 AND prosrc~*'^$|search_path|set +(local +|session +)?schema' "
        + "AND NOT EXISTS(SELECT FROM pg_depend WHERE classid='pg_proc'::regclass AND objid=p.oid AND deptype='e')) "
        + "FROM pg_class c JOIN pg_namespace n ON n.oid=relnamespace "
        + $"WHERE relname{IsAmong(types)} AND reltype<>0 AND relpersistence<>'t' ORDER BY 1";

    /// <summary>Reads the response to <see cref="GetSql"/>. Null if all clients have one layout.</summary>
    internal static RowLayouts? From(List<string?[]> rows, string[] constantSettings)
    {
        var tables = rows.Where(row => row is [not null, not null, _, ..])
            .GroupBy(row => row[0]!, row => (Schema: row[1]!, Hash: CatalogQueries.ParseNumber(row[2])))
            .Where(table => table.DistinctBy(row => row.Hash).Count() > 1)
            .ToArray();
        return tables is [] && constantSettings is []
            ? null
            : new(tables, constantSettings)
            {
                DependsOnRole = rows.Exists(row => row is [_, _, _, "t", _]),
                HasPathCode = rows is [[_, _, _, _, "t"], ..],
            };
    }

    /// <summary>The layout of a server that has had both.</summary>
    internal static long Merge(long layout, long other) =>
        layout == None || layout == other ? other
        : other == None ? layout
        : Mixed;

    /// <summary>The layout with the value of one more of the <see cref="ConstantSettings"/>.</summary>
    internal static long AddValue(long layout, string value)
    {
        const long fnvPrime = 1099511628211;
        layout = unchecked((layout + value.Length + 1) * fnvPrime);
        foreach (var letter in value)
            layout = unchecked((layout ^ letter) * fnvPrime);
        return layout;
    }

    /// <param name="role">The meaning of "$user".</param>
    internal long Find(string searchPath, string role)
    {
        var layout = None;
        foreach (var table in _tables)
        {
            var hash = 0L;
            foreach (var item in searchPath.AsSpan().Split(','))
            {
                if (table.TryGetValue(ReadSchema(searchPath.AsSpan(item).Trim(), role), out hash))
                    break;
            }

            layout = unchecked((layout * 31) + hash);
        }

        return layout;
    }

    /// <summary>Lets a server record the schemas that a path searches before it has found all tables.</summary>
    internal void RecordMisses(ServerTaints taints, string searchPath, string role)
    {
        foreach (var item in searchPath.AsSpan().Split(','))
        {
            var text = searchPath.AsSpan(item).Trim();
            var schema = ReadSchema(text, role);
            var tableCount = CountTables(schema);
            if (tableCount == _tables.Length)
                return;
            if (DependsOnRole || !text.Contains("$user", StringComparison.Ordinal))
                taints.OnSchemaMissed(schema, tableCount);
        }
    }

    /// <summary>The number of the tables that are in this schema.</summary>
    internal int CountTables(ReadOnlySpan<char> schema)
    {
        var count = 0;
        foreach (var table in _tables)
            count += table.ContainsKey(schema) ? 1 : 0;
        return count;
    }

    private static ReadOnlySpan<char> ReadSchema(ReadOnlySpan<char> item, string role)
    {
        var name =
            item is ['"', .. var quoted, '"'] ? quoted
            : item.ContainsAnyInRange('A', 'Z') && Ascii.IsValid(item) ? item.ToString().ToLowerInvariant()
            : item;
        return name is "$user" ? role : name;
    }

    private static string IsAmong(IEnumerable<SharedRowType> types) =>
        CatalogQueries.IsAmong(types.Select(type => type.Table));
}
