using System.Buffers.Text;
using System.Globalization;
using Dcp.Wire;

namespace Dcp.Server.Sql;

/// <summary>
/// One reading of a backend's own scan counters, which show whether its database has changed. A backend remembers two
/// failed lookups: one until any relation changes, and one until any function does. Only then it repeats their scans.
/// The query reads no table, needs no privilege, and costs the same for any catalog.
/// </summary>
/// <param name="Relations">The scans before and after the lookup of a file number.</param>
/// <param name="Loads">The scans by which the backend loads the definition of a relation.</param>
/// <param name="Functions">The scans before and after the lookup of a function's name.</param>
/// <param name="IsCounting">track_counts is on.</param>
internal readonly record struct ChangeCounters(
    (long Before, long After) Relations,
    long Loads,
    (long Before, long After) Functions,
    bool IsCounting
)
{
    internal const int ColumnCount = 6;

    /// <summary>It runs with the client's search_path, so every name has its schema.</summary>
    internal const string Sql = $"SELECT {Columns}";

    /// <summary>Begins with two lookups that are new to any backend, and so have to count.</summary>
    internal const string SqlWithProof =
        $"SELECT {Scans}({FileIndex}),{Scans}(COALESCE(pg_filenode_relation(1,{NewNumber}::oid)::oid,{FileIndex})),0,"
        + $"{Scans}({NameIndex}),{Scans}(COALESCE(to_regproc('pg_catalog.dcp_'||{NewNumber})::oid,{NameIndex})),true,"
        + Columns;

    /// <summary>pg_class's indexes of file numbers and of ids, and pg_proc's index of names.</summary>
    private const string FileIndex = "3455",
        ClassIndex = "2662",
        NameIndex = "2691";

    private const string Scans = "pg_catalog.pg_stat_get_xact_numscans";
    private const string NewNumber = "date_part('microseconds',clock_timestamp())::int8";

    /// <summary>The lookups return NULL. As arguments, they run before their counter is read again.</summary>
    private const string Columns =
        $"{Scans}({FileIndex}),{Scans}(COALESCE(pg_catalog.pg_filenode_relation(1,1)::pg_catalog.oid,{FileIndex})),"
        + $"{Scans}({ClassIndex}),"
        + $"{Scans}({NameIndex}),{Scans}(COALESCE(pg_catalog.to_regproc('pg_catalog.dcp_0_')::pg_catalog.oid,{NameIndex})),"
        + "pg_catalog.current_setting('track_counts')::pg_catalog.bool";

    internal bool HasRelationChanged => Relations.After != Relations.Before;

    internal bool HasFunctionChanged => Functions.After != Functions.Before;

    /// <summary>Null if the row has another form. Allocates nothing.</summary>
    internal static ChangeCounters? Parse(ReadOnlySpan<byte> body)
    {
        if (!DataRowMessage.TryParse(body, out var row) || row.Values.Count != ColumnCount)
            return null;

        Span<long> numbers = stackalloc long[ColumnCount];
        var column = 0;
        foreach (var value in row.Values)
        {
            if (column == ColumnCount - 1)
                numbers[column] = value.Bytes is [(byte)'t'] ? 1 : 0;
            else if (!Utf8Parser.TryParse(value.Bytes, out numbers[column++], out _))
                return null;
        }

        return new((numbers[0], numbers[1]), numbers[2], (numbers[3], numbers[4]), numbers[5] == 1);
    }

    /// <summary>Null if the row has another form.</summary>
    internal static ChangeCounters? Parse(string?[]? row) =>
        row is [{ } first, { } second, { } loads, { } third, { } fourth, var isCounting]
            ? new((Number(first), Number(second)), Number(loads), (Number(third), Number(fourth)), isCounting == "t")
            : null;

    /// <summary>
    /// The backend may have loaded a relation since the earlier reading. It reports and zeroes all counters about once
    /// a second, which could hide that. Only this query scans for file numbers, so that counter shows a report.
    /// </summary>
    internal bool MayHaveLoadedSince(ChangeCounters earlier) =>
        Loads != earlier.Loads || earlier.Relations.After == 0 || Relations.Before != earlier.Relations.After;

    private static long Number(string cell) => long.Parse(cell, CultureInfo.InvariantCulture);
}
