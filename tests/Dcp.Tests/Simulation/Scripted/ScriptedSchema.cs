using System.Text.RegularExpressions;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>A scripted database's catalog of functions, views and tables that may change a session.</summary>
internal sealed partial class ScriptedSchema
{
    internal const string PreloadedLibrary = "auto_explain";

    /// <summary>A part of the query with which each check of a pool begins.</summary>
    internal const string OriginText = "pg_db_role_setting WHERE setdatabase IN (0,d.oid)";

    private static long s_lastStartTime = 1_800_000_000_000_000;

    /// <summary>Each host has its own.</summary>
    internal long StartTime { get; set; } = Interlocked.Increment(ref s_lastStartTime);

    /// <summary>The host's timeline, or 0 if it refuses to report one.</summary>
    internal uint Timeline { get; set; }

    internal long SystemId { get; set; } = 7722766246973529580;

    /// <summary>The position that the host names when it is asked who it is.</summary>
    internal uint Lsn { get; set; } = 1;

    /// <summary>False for a host whose recovery has used only an archive.</summary>
    internal bool HasStreamed { get; set; } = true;

    internal string ReadOnlySource { get; set; } = "configuration file";

    /// <summary>The host's WAL position; null if it does not report one.</summary>
    internal WalPosition? Wal { get; set; }

    /// <summary>The answer to the role query; null if it is that of the login's parameters.</summary>
    internal bool? IsStandby { get; set; }

    /// <summary>The number of connections that pinned_overflow may add.</summary>
    internal int Headroom { get; set; }

    /// <summary>The number of WAL polls answered.</summary>
    internal int WalPollCount { get; set; }

    /// <summary>The addresses of a CockroachDB cluster's nodes.</summary>
    internal string[] Nodes { get; set; } = [];

    /// <summary>Number of <c>tick</c> queries.</summary>
    internal int TickCount { get; set; }

    /// <summary>The time that each of the pooler's catalog queries takes.</summary>
    internal TimeSpan LoadDuration { get; set; }

    /// <summary>The number of temporary tables that each session has made and dropped.</summary>
    internal int TempTableCount { get; set; }

    /// <summary>The estimated number of rows in pg_attribute.</summary>
    internal int ScannedColumnCount { get; set; }

    /// <summary>Each session has run a function in PL/pgSQL.</summary>
    internal bool HasCompiledCode { get; set; }

    /// <summary>The catalog queries that contain one of these texts fail.</summary>
    internal string[] FailingTexts { get; set; } = [];

    /// <summary>Each session has loaded an extension whose state no reset removes.</summary>
    internal bool HasLastingExtensionState { get; set; }

    /// <summary>The setting that a login event trigger makes; null if there is no such trigger.</summary>
    internal (string Name, string Value)? LoginTrigger { get; set; }

    /// <summary>The OID that the database describes for each parameter of a statement.</summary>
    internal int ParameterType { get; set; } = 25;

    /// <summary>The OID that the database describes for each column of a result.</summary>
    internal int ColumnType { get; set; } = 25;

    /// <summary>The statements that were parsed before a change of their columns, so that a Bind fails.</summary>
    internal HashSet<string> StaleStatements { get; } = [];

    /// <summary>The SQLSTATE with which a Parse of a statement with parameters fails; null to accept it.</summary>
    internal string? ParameterError { get; set; }

    internal long DatabaseId { get; set; } = 5;

    /// <summary>Stands for the settings of ALTER ROLE and ALTER DATABASE.</summary>
    internal string? LoginDefaults { get; set; }

    /// <summary>The catalog shows the role with NOLOGIN.</summary>
    internal bool IsRoleLocked { get; set; }

    /// <summary>The type of each column. Both are numbers, as in the pooler's query.</summary>
    internal Dictionary<int, int> Columns { get; } = [];

    /// <summary>A function in another language uses a global variable.</summary>
    internal bool HasGlobals { get; set; }

    /// <summary>The number of queries for the origin, with which each check of a pool begins.</summary>
    internal int OriginQueryCount { get; set; }

    private ScriptedFunction[] _functions = [];

    /// <summary>The id of the transaction that has written the functions.</summary>
    private long _version;
    private long _changeCount = 1;

    internal long FunctionsVersion => _version;

    /// <summary>False for a database whose scan counters stay at 0.</summary>
    internal bool CountsScans { get; set; } = true;

    /// <summary>The number of queries for those counters, other than at a login.</summary>
    internal int ChangeCheckCount { get; set; }

    /// <summary>The database's own functions. Each new list is one transaction that has changed all of them.</summary>
    internal ScriptedFunction[] Functions
    {
        get => _functions;
        set
        {
            _functions = value;
            _version = NextXid;
            _changeCount++;
        }
    }

    /// <summary>The number of queries for the rows of functions.</summary>
    internal int LoadCount { get; private set; }

    /// <summary>The number of transactions that have written something else than the catalog.</summary>
    internal long WriteCount { get; set; }

    private long NextXid => _changeCount + WriteCount;

    internal string Snapshot => $"{NextXid}{LoginDefaults}{(IsRoleLocked ? "-" : "")}{string.Concat(Columns)}";

    internal ScriptedParameters RunLoginTrigger(ScriptedParameters parameters)
    {
        if (LoginTrigger is var (name, value))
            parameters.Set(name, value);
        return parameters;
    }

    internal FieldDescription GetField(string name) => new(name, ColumnType);

    internal (string SqlState, string Message)? GetParseError(string sql)
    {
        if (ScriptedStatement.Split(sql) is [{ Verb: "bad" }] || sql.EndsWith("*/ refused", StringComparison.Ordinal))
            return (SqlState.SyntaxError, "syntax error at or near \"bad\"");
        return ParameterError is not null && ScriptedStatement.CountParameters(sql) > 0
            ? (ParameterError, "told to fail")
            : null;
    }

    internal (string SqlState, string Message)? GetBindError(string name, string sql, int valueCount)
    {
        if (ScriptedStatement.CountParameters(sql) is var parameterCount && parameterCount != valueCount)
        {
            return (
                SqlState.ProtocolViolation,
                $"bind message supplies {valueCount} parameters, but prepared statement \"{name}\" requires {parameterCount}"
            );
        }

        return StaleStatements.Contains(name)
            ? (SqlState.FeatureNotSupported, "cached plan must not change result type")
            : null;
    }

    /// <summary>The rows that answer one of <see cref="CatalogQueries"/>; null for other texts.</summary>
    internal IEnumerable<string?[]>? GetRows(string sql)
    {
        if (sql == CatalogQueries.SelectSnapshot)
            return
            [
                [Snapshot],
            ];

        if (!sql.Contains("SET LOCAL search_path=pg_catalog", StringComparison.Ordinal))
            return null;

        if (GetFreshnessRows(sql) is { } rows)
            return rows;

        if (GetSingleRow(sql) is { } row)
            return [row];

        if (sql.Contains("SELECT proname,", StringComparison.Ordinal))
            return from function in _functions
                where sql.Contains($"'{function.Name}'", StringComparison.Ordinal)
                select (string?[])[function.Name, $"{_version}"];

        var ids = Enumerable.Range(20_000, _functions.Length).Select(id => $"{id}").ToArray();
        if (sql.Contains("txid_snapshot_xmin", StringComparison.Ordinal))
        {
            var changedCount = SelectsFunctions(sql) ? ids.Length : 0;
            return
            [
                ["n", $"{NextXid}", "scripted", "0", Snapshot],
                ["f", $"{ids.Length}", $"{changedCount}", $"{_version}"],
                ["g", "", "t", "0"],
            ];
        }

        // The query for the built-in functions ends with this one too.
        if (sql.EndsWith(CatalogQueries.SelectSettingContexts, StringComparison.Ordinal))
            return [];

        if (sql.Contains("string_agg(id", StringComparison.Ordinal))
            return
            [
                ["f", ids.Length == 0 ? null : string.Join(' ', ids)],
            ];

        LoadCount++;
        return GetFunctionRows(sql, ids);
    }

    private IEnumerable<string?[]> GetFunctionRows(string sql, string[] ids) =>
        _functions.Zip(SelectsFunctions(sql) ? ids : [], (function, id) =>
            (string?[])
                [
                    "f",
                    id,
                    function.Name,
                    function.IsStable ? "s" : "v",
                    function.TakesRow ? "r" : "",
                    null,
                    function.Source is null ? "c" : "plpgsql",
                    function.Source,
                    null,
                    "",
                    function.Extension,
                ]
        );

    /// <summary>The answer to a query for the defaults or the columns; null for the others.</summary>
    private IEnumerable<string?[]>? GetFreshnessRows(string sql)
    {
        if (sql.Contains("unnest(setconfig)", StringComparison.Ordinal))
            return [];
        if (!sql.Contains("hashname(attname)", StringComparison.Ordinal))
            return null;

        var entries = Columns.Select(column => $"{column.Key} {column.Value} 1");
        return sql.EndsWith(ColumnTypes.ChecksumSql, StringComparison.Ordinal)
            ?
            [
                [Columns.Count == 0 ? null : string.Join(' ', entries), $"{Columns.Count}", $"{ScannedColumnCount}"],
            ]
            : entries.Select(entry => (string?[])[entry]);
    }

    /// <summary>The answer to a catalog query that lists no objects; null for the others.</summary>
    private string?[]? GetSingleRow(string sql)
    {
        if (Has("shared_preload_libraries"))
            return [PreloadedLibrary, "off"];
        if (Has("relname=ANY("))
            return [_functions.Any(function => Has($"'{function.Name}'")) ? "t" : "f"];
        if (Has("setseed("))
            return ["", HasLastingExtensionState ? "t" : "f", "f", HasGlobals ? "t" : "f", null];
        if (Has(ExtensionState.GlobalUsers))
            return [HasGlobals ? "t" : "f"];
        if (Has("dblink_disconnect"))
            return [HasLastingExtensionState ? "t" : "f"];
        return Has(";EXECUTE ") || sql.EndsWith(CatalogQueries.SelectChecksum, StringComparison.Ordinal)
            ? [Snapshot, $"{_version}"]
            : null;

        bool Has(string text) => sql.Contains(text, StringComparison.Ordinal);
    }

    /// <summary>Evaluates a query's conditions on transaction ids. PostgreSQL's <c>age</c> has 32 bits.</summary>
    private bool SelectsFunctions(string sql) =>
        SinceRegex().Match(sql) is not { Success: true } since
        || (GetAge(_version) is >= 0 and var age && age <= GetAge(GetNumber(since, 1)))
        || (
            RangeRegex().Match(sql) is { Success: true } range
            && (NextXid < GetNumber(range, 1) || NextXid > GetNumber(range, 2))
        );

    private int GetAge(long xid) => unchecked((int)(NextXid - xid));

    private static long GetNumber(Match match, int group) => CatalogQueries.ParseNumber(match.Groups[group].Value);

    [GeneratedRegex(@"age\('(\d+)'::xid\)")]
    private static partial Regex SinceRegex();

    [GeneratedRegex(@"NOT BETWEEN (\d+) AND (\d+)")]
    private static partial Regex RangeRegex();
}

/// <summary>A function, which is volatile unless <see cref="IsStable"/>.</summary>
/// <param name="Source">Its text in PL/pgSQL; null for a function in C.</param>
/// <param name="TakesRow">Takes a row type, so it can be called like a column, without parentheses.</param>
internal sealed record ScriptedFunction(
    string Name,
    string? Source = null,
    string? Extension = null,
    bool TakesRow = false
)
{
    /// <summary>The setting that <c>echo NAME(VALUE)</c> changes; null if a call has no effect.</summary>
    internal string? Sets { get; init; }

    internal bool IsStable { get; init; }
}
