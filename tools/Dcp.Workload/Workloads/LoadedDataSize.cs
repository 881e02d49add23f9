using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.Workload.Connections;
using Npgsql;

namespace Dcp.Workload.Workloads;

/// <summary>The size of a workload's data, as recorded by <see cref="TableInitializer"/> in a table comment.</summary>
/// <param name="RowNoun">
/// The word for the rows, such as <c>flights</c>. It is also the name of the <c>init</c> argument that sets their
/// number.
/// </param>
internal sealed partial record LoadedDataSize(long RowCount, string RowNoun)
{
    /// <summary>Returns null if no size is recorded.</summary>
    /// <param name="mainTable">Must be a trusted name, because it is not escaped.</param>
    public static async Task<LoadedDataSize?> ReadAsync(
        NpgsqlConnection connection,
        string mainTable,
        CancellationToken cancellation
    )
    {
        var comment = await connection.QueryScalarAsync<string>(
            $"""
            SELECT coalesce(obj_description(c.oid, 'pg_class'), '')
            FROM pg_class AS c JOIN pg_namespace AS n ON n.oid = c.relnamespace
            WHERE n.nspname = current_schema() AND c.relname = '{mainTable}'
            """,
            cancellation
        );
        return CommentPattern().Match(comment ?? "") is { Success: true } match
            ? new LoadedDataSize(long.Parse(match.Groups[1].Value, CultureInfo.InvariantCulture), match.Groups[2].Value)
            : null;
    }

    /// <summary>The <c>init</c> arguments that recreate this data.</summary>
    public IReadOnlyDictionary<string, string> InitArguments =>
        new Dictionary<string, string>
        {
            [RowNoun] = RowCount.ToString(CultureInfo.InvariantCulture),
            [TableInitializer.FreshFlagName] = "true",
        };

    public override string ToString() => $"{RowCount} {RowNoun}";

    [GeneratedRegex(": ([0-9]+) ([a-z]+)")]
    private static partial Regex CommentPattern();
}
