using Dcp.Server.Sql;
using Dcp.Server.Targets;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>A scripted database's catalog of functions, views and tables that may change a session.</summary>
internal sealed class ScriptedSchema
{
    /// <summary>Of a primary, as <see cref="HostFacts.Question"/> asks for it; 0: it does not tell.</summary>
    internal uint Timeline { get; set; }

    /// <summary>The host's position in the log of its cluster; null if it does not report one.</summary>
    internal LogPosition? Log { get; set; }

    /// <summary>The number of answers with that position.</summary>
    internal int Positions { get; set; }

    /// <summary>The addresses of a CockroachDB cluster's nodes.</summary>
    internal string[] Nodes { get; set; } = [];

    /// <summary>Number of <c>tick</c> queries.</summary>
    internal int Ticks { get; set; }

    /// <summary>Duration of the answer to the pooler's query.</summary>
    internal TimeSpan ReadingTime { get; set; }

    private ScriptedFunction[] _functions = [];
    private int _version = 1;

    /// <summary>The database's own functions. Each new list is one transaction that has changed all of them.</summary>
    internal ScriptedFunction[] Functions
    {
        get => _functions;
        set
        {
            _functions = value;
            _version++;
        }
    }

    /// <summary>The number of queries for the rows of functions.</summary>
    internal int Readings { get; private set; }

    /// <summary>The number of transactions that have written something else than the catalog.</summary>
    internal int Writes { get; set; }

    private string Snapshot => $"{_version + Writes}";

    /// <summary>The rows that answer one of <see cref="SchemaQuestion"/>; null for other texts.</summary>
    internal IEnumerable<string?[]>? Answer(string sql)
    {
        if (sql == SchemaQuestion.Snapshot)
            return
            [
                [Snapshot],
            ];

        if (!sql.Contains("SET LOCAL search_path=pg_catalog", StringComparison.Ordinal))
            return null;

        if (
            sql.Contains(";EXECUTE ", StringComparison.Ordinal)
            || sql.EndsWith(SchemaQuestion.Checksum, StringComparison.Ordinal)
        )
            return
            [
                [Snapshot, $"{_version}"],
            ];

        var ids = Enumerable.Range(20_000, _functions.Length).Select(id => $"{id}").ToArray();
        if (sql.Contains("txid_snapshot_xmin", StringComparison.Ordinal))
        {
            var changed = sql.EndsWith(SchemaQuestion.News(_version), StringComparison.Ordinal) ? 0 : ids.Length;
            return
            [
                ["n", $"{_version}", "scripted", "0", Snapshot],
                ["f", $"{ids.Length}", $"{changed}", $"{_version}"],
            ];
        }

        if (sql.EndsWith(SchemaQuestion.BuiltIns, StringComparison.Ordinal))
            return [];

        if (sql.Contains("string_agg(id", StringComparison.Ordinal))
            return
            [
                ["f", ids.Length == 0 ? null : string.Join(' ', ids)],
            ];

        Readings++;
        return _functions.Zip(ids, (one, id) =>
            (string?[])
                [
                    "f",
                    id,
                    one.Name,
                    "v",
                    one.IsOfRow ? "r" : "",
                    null,
                    one.Source is null ? "c" : "plpgsql",
                    one.Source,
                    null,
                    "",
                    one.Extension,
                ]
        );
    }
}

/// <summary>A volatile function.</summary>
/// <param name="Source">Its text in PL/pgSQL; null for a function in C.</param>
/// <param name="IsOfRow">Its name is enough to call it.</param>
internal sealed record ScriptedFunction(
    string Name,
    string? Source = null,
    string? Extension = null,
    bool IsOfRow = false
);
