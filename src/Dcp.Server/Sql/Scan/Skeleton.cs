using System.Buffers.Text;
using System.Runtime.InteropServices;

namespace Dcp.Server.Sql;

/// <summary>
/// The fixed part of dynamic SQL, from strings, <c>||</c>, <c>format</c> and variables that hold only these. Names and
/// values that the routine quotes become holes. With anything else in it, the SQL is unknown.
/// </summary>
internal readonly ref struct Skeleton
{
    internal const string Why = "runs EXECUTE with SQL that dcp cannot predict";

    /// <summary>Stands for any name, or part of one. UTF8 does not use this byte.</summary>
    private const byte Hole = 0xFF;

    private const int Deepest = 8;

    private readonly ReadOnlySpan<byte> _body;
    private readonly Variables _variables;
    private readonly SqlRules _rules;
    private readonly List<byte> _sql = [];

    /// <summary>The positions at which the text may continue in more than one way.</summary>
    private readonly HashSet<int> _seams = [];

    /// <summary>The positions between a value of a variable and another one that may replace it.</summary>
    private readonly List<int> _forks = [];

    private Skeleton(ReadOnlySpan<byte> body, Variables variables, SqlRules rules)
    {
        _body = body;
        _variables = variables;
        _rules = rules;
    }

    /// <summary>Stands for any value: a parameter that no client can give.</summary>
    private static ReadOnlySpan<byte> Value => " $0 "u8;

    private static ReadOnlySpan<byte> Separators => " \t\r\n(),;="u8;

    /// <summary>The present name is computed, at least in part.</summary>
    internal static bool IsHole(scoped in SqlReader reader) => reader.IsName && reader.Token.Contains(Hole);

    /// <summary>The SQL that the expression at this position gives; null if it is unknown.</summary>
    internal static byte[]? Of(ReadOnlySpan<byte> body, int start, Variables variables, SqlRules rules)
    {
        Skeleton skeleton = new(body, variables, rules);
        var reader = skeleton.ReaderAt(start);
        var isKnown =
            skeleton.Expression(ref reader, 0)
            && (reader.IsEnd || reader.Is("into"u8) || reader.Is("using"u8) || reader.Is("loop"u8));
        return isKnown && skeleton.HoldsAtSeams() ? [.. skeleton._sql] : null;
    }

    /// <summary>
    /// The text has all optional parts, and they must not hide anything: no part may be the LOCAL of a SET, begin a
    /// comment, turn a name into a call, or change where a word or a string ends.
    /// </summary>
    private bool HoldsAtSeams()
    {
        if (_seams.Count == 0)
            return true;

        ReadOnlySpan<byte> sql = CollectionsMarshal.AsSpan(_sql);
        SqlReader reader = new(sql, _rules);
        var (isFirst, end) = (true, 0);
        for (; reader.Read(); (isFirst, end) = (reader.IsEnd, reader.Next))
        {
            if (reader.Names("set_config"u8) || (isFirst && !reader.IsEnd && !IsOfTables(reader)))
                return false;

            var first = reader.IsSymbol('(') ? end : reader.Start + 1;
            if (Enumerable.Range(first, reader.Next - first).Any(_seams.Contains))
                return false;
        }

        return sql.IndexOf("--"u8) < 0 && sql.IndexOf("/*"u8) < 0 && !MayFuse(sql);
    }

    /// <summary>Two parts may form one token if the parts between them are left out.</summary>
    private bool MayFuse(ReadOnlySpan<byte> sql)
    {
        var isOpen = false;
        foreach (var at in _seams.Concat(_forks).Order())
        {
            if (at == 0 || at >= sql.Length)
                continue;

            isOpen |= !Separators.Contains(sql[at - 1]);
            if (isOpen && !Separators.Contains(sql[at]))
                return true;
        }

        return false;
    }

    private static bool IsOfTables(scoped in SqlReader reader) =>
        StatementReader.IsQuery(reader)
        || StatementReader.WordOf(reader, stackalloc char[8])
            is "insert"
                or "update"
                or "delete"
                or "merge"
                or "truncate"
                or "create"
                or "alter"
                or "drop"
                or "grant"
                or "revoke"
                or "analyze";

    private SqlReader ReaderAt(int start)
    {
        SqlReader reader = new(_body, _rules);
        reader.MoveTo(start);
        _variables.Budget -= reader.Next - start;
        return reader;
    }

    /// <summary>Reads parts that are joined by <c>||</c>, and ends behind them.</summary>
    private bool Expression(scoped ref SqlReader reader, int depth)
    {
        do
        {
            var start = reader.Start;
            var isKnown = depth <= Deepest && _variables.Budget > 0 && Part(ref reader, depth);
            _variables.Budget -= reader.Next - start;
            if (!isKnown)
                return false;
        } while (reader.Skip('|') && reader.Skip('|'));

        return true;
    }

    private bool Part(scoped ref SqlReader reader, int depth)
    {
        var before = _sql.Count;
        var isKnown = Operand(ref reader, depth);
        while (reader.Skip(':') && reader.Skip(':'))
        {
            if (reader.Is("regclass"u8) || reader.Is("int"u8) || reader.Is("integer"u8) || reader.Is("bigint"u8))
            {
                CollectionsMarshal.SetCount(_sql, before);
                isKnown = Add([Hole]);
            }
            else if (!reader.Is("text"u8) && !reader.Is("varchar"u8))
            {
                return false;
            }

            reader.Read();
        }

        return isKnown;
    }

    /// <summary>Reads a string, a call or a variable, and ends behind it even if it is unknown.</summary>
    private bool Operand(scoped ref SqlReader reader, int depth)
    {
        var first = reader;
        if (reader.Skip('('))
            return Expression(ref reader, depth + 1) && reader.Skip(')');

        if (!reader.IsName)
        {
            reader.Read();
            return first.Kind == SqlTokenKind.Number ? Add(first.Token) : first.TryGetText(out var text) && Add(text);
        }

        var name = reader.ReadName() ?? "";
        if (!reader.IsSymbol('('))
            return _variables[name] is { } variable
                && Variable(name, variable, depth, depth > 0 || reader.IsSymbol('|') || reader.IsSymbol(':'));

        var arguments = Arguments(ref reader);
        return name.Replace("pg_catalog.", "", StringComparison.Ordinal) switch
        {
            "quote_ident" or "to_char" => Add([Hole]),
            "quote_literal" or "quote_nullable" => Add(Value),
            "format" => Format(arguments, depth),
            "concat" => All(arguments, depth),
            _ => false,
        };
    }

    /// <summary>The positions of a call's arguments. The reader ends behind the call.</summary>
    private static List<int> Arguments(scoped ref SqlReader reader)
    {
        List<int> starts = [];
        var depth = 0;
        do
        {
            depth += reader.Nesting;
            if (depth == 1 && (starts.Count == 0 || reader.IsSymbol(',')))
                starts.Add(reader.Next);
        } while (reader.Read() && depth > 0);

        return starts;
    }

    private bool All(List<int> arguments, int depth)
    {
        foreach (var start in arguments)
        {
            if (!Whole(ReaderAt(start), depth))
                return false;
        }

        return true;
    }

    /// <summary>Reads an expression that must fill its argument or its assignment.</summary>
    private bool Whole(SqlReader reader, int depth) =>
        Expression(ref reader, depth + 1) && (reader.IsEnd || reader.IsSymbol(',') || reader.IsSymbol(')'));

    private bool Format(List<int> arguments, int depth)
    {
        // An optional part of the format would shift the arguments of the parts after it.
        var (before, seams) = (_sql.Count, _seams.Count);
        if (!Whole(ReaderAt(arguments[0]), depth) || _seams.Count > seams)
            return false;

        ReadOnlySpan<byte> format = _sql[before..].ToArray();
        CollectionsMarshal.SetCount(_sql, before);
        for (var next = 1; format.IndexOf((byte)'%') is >= 0 and var at; format = format[1..])
        {
            Add(format[..at]);
            format = format[(at + 1)..];
            if (Utf8Parser.TryParse(format, out ushort position, out var digits) && format[digits..] is [(byte)'$', ..])
            {
                next = position;
                format = format[(digits + 1)..];
            }

            var isKnown = format switch
            {
                [(byte)'%', ..] => Add("%"u8),
                [(byte)'I', ..] => Add([Hole]),
                [(byte)'L', ..] => Add(Value),
                [(byte)'s', ..] => next > 0 && next < arguments.Count && Whole(ReaderAt(arguments[next]), depth),
                _ => false,
            };
            if (!isKnown)
                return false;

            next += format[0] == '%' ? 0 : 1;
        }

        return Add(format);
    }

    /// <summary>
    /// Adds all values of a variable. One that is appended to the variable follows the one before it. The others are
    /// alternatives: whole statements if the variable begins one, and otherwise only names are understood.
    /// </summary>
    private bool Variable(string name, Variables.Variable variable, int depth, bool isFollowed)
    {
        if (variable.IsSafe || variable.IsOpen || variable.Values.Count == 0)
            return variable.IsSafe && Add([Hole]);

        var before = _sql.Count;
        var alternatives = 0;
        foreach (var start in variable.Values)
        {
            var reader = ReaderAt(start);
            var rest = reader;
            if (rest.IsName && rest.ReadName() == name && rest.Skip('|') && rest.Skip('|'))
            {
                reader = rest;
                _seams.Add(_sql.Count);
            }
            else if (alternatives++ > 0)
            {
                _forks.Add(_sql.Count);
                Add(";"u8);
            }

            if (!Whole(reader, depth))
                return false;
        }

        if (alternatives <= 1)
            return true;

        if (_sql[before..].TrueForAll(letter => SqlReader.IsWordPart(letter) || letter is (byte)'.' or (byte)';'))
        {
            CollectionsMarshal.SetCount(_sql, before);
            return Add([Hole]);
        }

        // The text after the variable follows each of its values.
        if (isFollowed)
            _seams.Add(_sql.Count);

        return before == 0;
    }

    private bool Add(scoped ReadOnlySpan<byte> text)
    {
        _sql.AddRange(text);
        return _sql.Count <= 4 * _body.Length;
    }
}
