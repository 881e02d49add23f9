using System.Text;

namespace Dcp.Server.Sql;

/// <summary>A call of lastval or currval in a place where a subquery can replace it.</summary>
/// <param name="Span">The whole call in the text.</param>
/// <param name="Argument">The argument in the text; null for lastval.</param>
/// <param name="StatementEnd">The end of its statement. Any write before that may run before the call.</param>
internal readonly record struct SequenceCall(Range Span, Range? Argument, int StatementEnd)
{
    /// <summary>The database plans each branch of a CASE, so further values go into one string.</summary>
    private const int MaxBranches = 16;

    private static readonly string[] s_callWords =
        "select as pg_catalog lastval currval pg_get_serial_sequence regclass".Split(' ');

    /// <summary>The calls in a text. Empty unless all of them can be replaced.</summary>
    internal static List<SequenceCall> FindAll(ReadOnlySpan<byte> sql, LexerRules rules)
    {
        List<SequenceCall> calls = [];
        for (SqlLexer lexer = new(sql, rules); lexer.Read(); )
        {
            if (!TryReadStatement(ref lexer, calls))
                return [];
        }

        return calls;
    }

    /// <summary>The text selects only such calls, so it advances no sequence, whatever the catalog has.</summary>
    internal static bool StandsAlone(ReadOnlySpan<byte> sql, LexerRules rules)
    {
        var isLabel = false;
        for (SqlLexer lexer = new(sql, rules); lexer.Read(); isLabel = lexer.Is("as"u8))
        {
            if (lexer.IsName && !isLabel && !s_callWords.Contains(lexer.Name))
                return false;
        }

        return true;
    }

    /// <summary>A subquery that fails as the call does if the sequence is gone, or the role may not use it.</summary>
    /// <param name="sources">The sequences that the value may be from; empty if nothing is to be checked.</param>
    /// <param name="hasForeignValues">The call itself would return another client's value.</param>
    internal static byte[] FormatLastval(long value, uint[] sources, bool hasForeignValues)
    {
        var result = FormatValue(value);
        if (sources.Length is > 0 and <= MaxBranches)
        {
            // The check is null for a dropped sequence. Without the privilege, currval has the error of lastval.
            var checks = sources.Select(oid => $"pg_catalog.has_sequence_privilege({oid},'USAGE,SELECT')");
            var failure = hasForeignValues
                ? "pg_catalog.concat('lastval is not yet defined in this session')::pg_catalog.int8"
                : "pg_catalog.lastval()";
            result =
                $"CASE {string.Join(" OR ", checks)} WHEN true THEN {result} "
                + $"WHEN false THEN pg_catalog.currval({sources[0]}) ELSE {failure} END";
        }

        return Encoding.ASCII.GetBytes($"(SELECT {result} AS lastval)");
    }

    /// <summary>
    /// A subquery in which the database resolves the argument and checks the privilege, as the call does.
    /// </summary>
    /// <param name="values">The results for these sequences. The call itself answers for all others.</param>
    /// <param name="foreignValues">The values that it must not return; null for an unknown one.</param>
    /// <param name="mayChangePerRow">The database runs a subquery only once, so the call has to stay outside.</param>
    internal static byte[] FormatCurrval(
        ReadOnlySpan<byte> argument,
        IEnumerable<KeyValuePair<uint, long>> values,
        IEnumerable<KeyValuePair<uint, long?>> foreignValues,
        bool mayChangePerRow = false
    )
    {
        const string call = "pg_catalog.currval(s)",
            failure = "pg_catalog.concat('currval of ',s,' is not yet defined in this session')::pg_catalog.int8";
        StringBuilder sql = new(
            "(SELECT CASE WHEN NOT pg_catalog.has_sequence_privilege(s,'USAGE,SELECT') THEN " + call
        );
        StringBuilder list = new();
        foreach (var (i, (oid, value)) in values.Index())
        {
            if (i < MaxBranches)
                sql.Append($" WHEN s={oid} THEN {FormatValue(value)}");
            else
                list.Append($" {oid}={value}");
        }

        if (list.Length > 0)
        {
            const string key = "pg_catalog.concat(' ',s::pg_catalog.oid::pg_catalog.int8::pg_catalog.text,'=')";
            var rest = $"pg_catalog.split_part('{list}',{key},2)";
            sql.Append($" WHEN {rest}<>'' THEN pg_catalog.split_part({rest},' ',1)::pg_catalog.int8");
        }

        foreach (var (oid, value) in foreignValues)
            sql.Append(
                $" WHEN s={oid}{(value is { } known ? $" AND {call}={FormatValue(known)}" : "")} THEN {failure}"
            );

        // OFFSET keeps the planner from computing the failure in advance.
        sql.Append($" ELSE {(mayChangePerRow ? "NULL" : call)} END AS currval FROM (SELECT (");
        byte[] query =
        [
            .. Encoding.ASCII.GetBytes($"{sql}"),
            .. argument,
            .. ")::pg_catalog.regclass OFFSET 0) AS dcp(s))"u8,
        ];
        if (!mayChangePerRow)
            return query;

        byte[] branch = [.. "CASE WHEN "u8, .. query, .. " IS NOT NULL THEN "u8, .. query];
        return [.. branch, .. " ELSE pg_catalog.currval("u8, .. argument, .. ") END"u8];
    }

    private static string FormatValue(long value) => $"'{value}'::pg_catalog.int8";

    private static bool TryReadStatement(ref SqlLexer lexer, List<SequenceCall> calls)
    {
        // Other statements keep their text for later, or allow no subquery.
        var runsNow = StatementReader.IsQuery(lexer) || Keywords.Classify(NameKey.From(lexer.Token)) == Keyword.Write;
        var (isInFrom, isValueNext) = (false, false);
        var end = lexer;
        end.SkipStatement();
        for (Stack<bool> outer = []; !lexer.IsStatementEnd; lexer.Read())
        {
            // The statements after it belong to a function, or must not see the values.
            if (!runsNow && (lexer.Is("atomic"u8) || lexer.Is("rule"u8) || lexer.Is("discard"u8)))
                return false;

            var start = lexer.TokenStart;
            if (lexer.IsNamed("pg_catalog"u8) && lexer.NextByte == '.' && lexer.Read())
                lexer.Read();

            if (IsCallName(lexer))
            {
                if (!runsNow || !isValueNext || !TryReadArgument(ref lexer, out var argument))
                    return false;

                calls.Add(new(start..lexer.TokenEnd, argument, end.TokenStart));
                continue;
            }

            // In FROM, a function stands for a table. After a dot, it belongs to another schema.
            var precedesTable =
                lexer.Is("from"u8) || lexer.Is("join"u8) || lexer.Is("lateral"u8) || lexer.Is("using"u8);
            if (lexer.NestingDelta > 0)
                outer.Push(isInFrom);

            isInFrom =
                lexer.NestingDelta < 0
                    ? outer.TryPop(out var wasInFrom) && wasInFrom
                    : precedesTable
                        || (isInFrom && !(lexer.Is("select"u8) || lexer.Is("where"u8) || lexer.Is("values"u8)));
            isValueNext = !(
                precedesTable || lexer.IsSymbol('.') || (isInFrom && (lexer.IsSymbol(',') || lexer.IsSymbol('(')))
            );
        }

        return true;
    }

    private static bool IsCallName(scoped in SqlLexer lexer) =>
        (lexer.IsNamed("lastval"u8) || lexer.IsNamed("currval"u8)) && (lexer.NextByte == '(' || lexer.IsDotCall);

    /// <summary>Reads from the function's name up to its closing parenthesis.</summary>
    private static bool TryReadArgument(ref SqlLexer lexer, out Range? argument)
    {
        var isLastval = lexer.IsNamed("lastval"u8);
        lexer.Read();
        var (start, depth, isEmpty) = (lexer.TokenEnd, 1, lexer.NextByte == ')');
        while (
            depth > 0
            && lexer.Read()
            && !lexer.IsStatementEnd
            && !IsCallName(lexer)
            && !(depth == 1 && lexer.IsSymbol(','))
        )
            depth += lexer.NestingDelta;

        argument = isLastval ? null : start..lexer.TokenStart;
        return depth == 0 && isEmpty == isLastval;
    }
}
