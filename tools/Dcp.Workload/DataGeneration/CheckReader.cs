using System.Diagnostics.CodeAnalysis;
using System.Text.RegularExpressions;

namespace Dcp.Workload.DataGeneration;

/// <summary>
/// Finds the values that a column's check constraints allow. It reads comparisons with constants, joined by AND and
/// OR, as PostgreSQL and CockroachDB print them. Any other condition allows all values. The database judges each row.
/// </summary>
/// <param name="guesses">Takes a bound on an expression for a bound on the column, if that leaves a value.</param>
internal sealed partial class CheckReader(TableColumn column, bool guesses = true)
{
    private readonly ValueScale? _scale = ValueScale.For(column);

    [MemberNotNullWhen(true, nameof(_scale))]
    private bool IsNumber => _scale is { Kind: ScaleKind.Integer or ScaleKind.Decimal or ScaleKind.Real };

    /// <param name="checks">Definitions such as <c>CHECK ((price > (0)::numeric)) NOT VALID</c>.</param>
    public ValueBounds Read(IReadOnlyList<string> checks)
    {
        var bounds = checks
            .Select(check => ParseTerms(check) is [{ Text: "CHECK" }, var body, ..] ? Read([body]) : ValueBounds.Any)
            .Aggregate(ValueBounds.Any, (all, next) => all.And(next));
        return guesses && IsNumber && ValueGrid.CreateAll(_scale, bounds, uniqueRows: null) is []
            ? new CheckReader(column, guesses: false).Read(checks)
            : bounds;
    }

    private ValueBounds Read(Term[] terms)
    {
        if (terms is [{ Text: "(" } group])
            return Read(group.Terms);
        if (Split(terms, "OR") is [_, _, ..] alternatives)
            return Unite([.. alternatives.Select(Read)]);
        if (terms is [var value, { Text: "BETWEEN" }, var min, { Text: "AND" }, var max])
            return Compare([value], ">=", [min]).And(Compare([value], "<=", [max]));
        if (Split(terms, "AND") is [_, _, ..] conditions)
            return conditions.Select(Read).Aggregate((all, bounds) => all.And(bounds));
        return terms switch
        {
            [_, { Text: "IS" }, { Text: "NULL" }] => ValueBounds.None,
            [var condition, { Text: "IS" }, { Text: "TRUE" }] => Read([condition]),
            [var condition, { Text: "IS" }, { Text: "NOT" }, { Text: "FALSE" }] => Read([condition]),
            [{ Text: "CASE" }, { Text: "WHEN" }, var condition, { Text: "THEN" }, { Text: "true" }, ..] => Read([
                condition,
            ]),
            [.. var left, { Text: "NOT" }, { Text: "IN" }, var list] => CompareWithNone(left, list),
            [.. var left, { Text: "<>" }, { Text: "ALL" }, var list] => CompareWithNone(left, list),
            [.. var left, { Text: "IN" }, var list] => CompareWithAny(left, list),
            [.. var left, { Text: "=" }, { Text: "ANY" }, var list] => CompareWithAny(left, list),
            _ => ReadComparison(terms),
        };
    }

    /// <summary>Next to a condition that is not understood, a single value is an exception, such as ''.</summary>
    private static ValueBounds Unite(ValueBounds[] alternatives)
    {
        var union = alternatives.Aggregate((all, bounds) => all.Or(bounds));
        var isSingleValue = union is { Choices: [_] } or { Ranges: [{ IsPoint: true }] };
        return isSingleValue && alternatives.Contains(ValueBounds.Any) ? ValueBounds.Any : union;
    }

    private ValueBounds ReadComparison(Term[] terms)
    {
        var index = Array.FindIndex(terms, term => term.Text is "<" or "<=" or "=" or ">=" or ">" or "<>" or "!=");
        if (index < 0)
            return ValueBounds.Any;
        var comparison = terms[index].Text;
        if (GetConstant(terms[..index]) is null)
            return Compare(terms[..index], comparison, terms[(index + 1)..]);
        var mirrored = comparison switch
        {
            "<" => ">",
            "<=" => ">=",
            ">" => "<",
            ">=" => "<=",
            _ => comparison,
        };
        return Compare(terms[(index + 1)..], mirrored, terms[..index]);
    }

    private ValueBounds CompareWithAny(Term[] left, Term list)
    {
        ValueBounds[] items = [.. GetItems(list).Select(item => Compare(left, "=", item))];
        return items is [] ? ValueBounds.Any : items.Aggregate((all, bounds) => all.Or(bounds));
    }

    private ValueBounds CompareWithNone(Term[] left, Term list) =>
        GetItems(list).Aggregate(ValueBounds.Any, (all, item) => all.And(Compare(left, "<>", item)));

    private ValueBounds Compare(Term[] left, string comparison, Term[] right)
    {
        if (GetConstant(right) is not { } constant)
            return ValueBounds.Any;
        return left switch
        {
            [{ Text: "(" } group] => Compare(group.Terms, comparison, right),
            [var value, { Text: "COLLATE" }, _] => Compare([value], comparison, right),
            [var value, { Text: "+" or "-" or "*" or "/" } operation, var operand]
                when Solve(operation.Text, operand, constant) is { } solution => Compare([value], comparison, solution),
            [var operand, { Text: "+" or "*" } operation, var value]
                when Solve(operation.Text, operand, constant) is { } solution => Compare([value], comparison, solution),
            [{ Text: "abs" }, { Terms: [_] }] => Compare(comparison, constant).And(Compare(">=", "0")),
            [{ Text: "json_typeof" or "jsonb_typeof" }, { Terms: [_] }] when comparison == "=" => new(
                JsonType: constant
            ),

            // These return the usual constants unchanged, as do most functions with a text as their result.
            [{ Text: "COALESCE" or "round" or "trunc" or "floor" or "ceil" }, _] => Compare(comparison, constant),
            [_, { Text: "(" }] when _scale is null && IsString(right) => Compare(comparison, constant),
            [_] when GetConstant(left) is null => Compare(comparison, constant),

            // Most expressions, such as sqrt(v) or v % 100, are small for small numbers and large for large ones.
            [_, _, ..]
                when guesses && IsNumber && comparison is "<" or "<=" or ">" or ">=" && _scale.Parse(constant) > 1 =>
                Compare(comparison, constant),
            _ => ValueBounds.Any,
        };
    }

    /// <summary>The value for which an operation with a constant has this result; null if it is not simple.</summary>
    private Term[]? Solve(string operation, Term operand, string result)
    {
        if (!IsNumber || GetConstant([operand]) is not { } constant)
            return null;
        try
        {
            var solution = (operation, _scale.Parse(constant), _scale.Parse(result)) switch
            {
                ("+", var addend, var sum) => sum - addend,
                ("-", var subtrahend, var difference) => difference + subtrahend,
                ("*", > 0 and var factor, var product) => product / factor,
                ("/", > 0 and var divisor, var quotient) => quotient * divisor,
                _ => null,
            };
            return solution is { } value ? [new(_scale.Format(value), [])] : null;
        }
        catch (OverflowException)
        {
            return null;
        }
    }

    private ValueBounds Compare(string comparison, string constant)
    {
        if (_scale is null)
        {
            return comparison switch
            {
                "=" => new([constant]),
                "<>" or "!=" when column.EnumLabels.Count > 0 => new([.. column.EnumLabels.Except([constant])]),
                _ => ValueBounds.Any,
            };
        }

        // Equal times in different zones differ.
        if (column.Type == "timetz" && comparison == "=")
            return new([constant]);
        if (_scale.Parse(UtcOffsetPattern().Replace(constant, "")) is not { } value)
            return ValueBounds.Any;
        ValueRange below = new(null, value, ExcludesMax: comparison != "<=");
        ValueRange above = new(value, null, ExcludesMin: comparison != ">=");
        return new(
            Ranges: comparison switch
            {
                "=" => [new(value, value)],
                "<" or "<=" => [below],
                ">" or ">=" => [above],
                _ => [below, above],
            }
        );
    }

    private static string? GetConstant(Term[] terms) =>
        terms switch
        {
            [{ Text: "(" } group] => GetConstant(group.Terms),
            [{ Text: ['\'', .. var text, '\''] }] => text.Replace("''", "'", StringComparison.Ordinal),
            [{ Text: "true" or "false" or ['-', >= '0' and <= '9', ..] or [>= '0' and <= '9', ..] } term] => term.Text,
            [{ Text: "-" }, { Text: [>= '0' and <= '9', ..] } number] => $"-{number.Text}",
            [var left, { Text: "*" }, var right]
                when long.TryParse(GetConstant([left]), out var a) && long.TryParse(GetConstant([right]), out var b) =>
                $"{(Int128)a * b}",
            _ => null,
        };

    private static bool IsString(Term[] terms) =>
        terms is [{ Text: "(" } group] ? IsString(group.Terms) : terms is [{ Text: ['\'', ..] }];

    /// <summary>The items of <c>(1, 2)</c>, <c>(ARRAY[1, 2])</c> or <c>('{1,2}')</c>.</summary>
    private static IEnumerable<Term[]> GetItems(Term list) =>
        list.Terms switch
        {
            [{ Text: "(" } group] => GetItems(group),
            [{ Text: "ARRAY" }, var array] => Split(array.Terms, ","),
            [{ Text: ['\'', '{', .. var items, '}', '\''] }] => ArrayItemPattern()
                .Matches(items)
                .Select(item => (Term[])[new($"'{item.Groups["item"].Value}'", [])]),
            _ => Split(list.Terms, ","),
        };

    private static List<Term[]> Split(Term[] terms, string separator)
    {
        List<Term[]> parts = [];
        var start = 0;
        for (var i = 0; i <= terms.Length; i++)
        {
            if (i < terms.Length && terms[i].Text != separator)
                continue;
            parts.Add(terms[start..i]);
            start = i + 1;
        }

        return parts;
    }

    private static Term[] ParseTerms(string text) =>
        ParseTerms(
            new Queue<string>(
                from token in TokenPattern().Matches(text)
                where !token.Groups["cast"].Success
                select token.Value
            )
        );

    private static Term[] ParseTerms(Queue<string> tokens)
    {
        List<Term> terms = [];
        while (tokens.TryDequeue(out var token) && token is not (")" or "]"))
            terms.Add(new(token, token is "(" or "[" ? ParseTerms(tokens) : []));
        return [.. terms];
    }

    [GeneratedRegex(
        """
            (?<cast>:::?(?:(?:"[^"]*")+|[\w.])+(?:\ varying|\ precision)?(?:\([-\d,]+\))?
                (?:\ with(?:out)?\ time\ zone)?(?:\[\])*)
            | (?:'[^']*')+ | (?:"[^"]*")+ | -?\d+(?:\.\d+)?(?:e[-+]?\d+)? | [\w$]+ | [-+*/<>=~!@\#%^&|?]+ | \S
            """,
        RegexOptions.IgnorePatternWhitespace
    )]
    private static partial Regex TokenPattern();

    [GeneratedRegex(
        """
            "(?<item>[^"]*)"|(?<item>[^,]+)
            """
    )]
    private static partial Regex ArrayItemPattern();

    [GeneratedRegex(@"(?<=\d\d:\d\d:[\d.]+)[-+][\d:]+$")]
    private static partial Regex UtcOffsetPattern();

    /// <summary>A token, or an opening bracket with the terms inside it.</summary>
    private sealed record Term(string Text, Term[] Terms);
}
