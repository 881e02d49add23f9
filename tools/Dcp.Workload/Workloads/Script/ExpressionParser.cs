using System.Globalization;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Parses an expression of constants, :variables, operators, CASE, parentheses and functions, with pgbench's operator
/// precedence.
/// </summary>
internal sealed class ExpressionParser
{
    private const int MostDepth = 100;
    private const string Allowed =
        "use numbers, TRUE, FALSE, NULL, :variables, + - * / %, comparisons, & | # ~ << >>, "
        + "AND, OR, NOT, IS, CASE, parentheses and functions";

    private readonly string _text;
    private readonly List<string> _variables = [];
    private int _at;
    private int _depth;

    private ExpressionParser(string text) => _text = text;

    /// <exception cref="ScriptException">The syntax is invalid.</exception>
    /// <returns>The expression and the variables that it uses.</returns>
    public static (Expression Expression, IReadOnlyList<string> Variables) Parse(string text)
    {
        ExpressionParser parser = new(text);
        var expression = parser.Read(ScriptOperator.Or);
        return parser.Peek() == '\0' ? (expression, parser._variables) : throw parser.Unexpected();
    }

    /// <summary>Parses operators whose precedence is at least <paramref name="least"/>.</summary>
    private Expression Read(int least)
    {
        if (++_depth > MostDepth)
            throw new ScriptException($"expression is nested more than {MostDepth} levels deep");
        var left = ReadOperand(least);
        while (ReadRest(left, least) is { } longer)
            left = longer;
        _depth--;
        return left;
    }

    /// <summary>Continues after an operand. Returns null if no operator of sufficient precedence follows.</summary>
    private Expression? ReadRest(Expression left, int least)
    {
        if (least <= ScriptOperator.Or && SkipWord("or"))
            return new Expression.Logic(Deciding: true, left, Read(ScriptOperator.And));
        if (least <= ScriptOperator.And && SkipWord("and"))
            return new Expression.Logic(Deciding: false, left, Read(ScriptOperator.Not));
        if (least <= ScriptOperator.Is)
        {
            if (SkipWord("is"))
                return ReadIs(left);
            if (SkipWord("isnull"))
                return new Expression.Is(left, null);
            if (SkipWord("notnull"))
                return new Expression.Not(new Expression.Is(left, null));
        }

        Peek();
        var found = ScriptOperator.All.FirstOrDefault(o => _text.AsSpan(_at).StartsWith(o.Symbol));
        if (found is null || found.Precedence < least)
            return null;
        _at += found.Symbol.Length;
        return new Expression.Binary(found, left, Read(found.Precedence + 1));
    }

    private Expression ReadIs(Expression left)
    {
        var isNegated = SkipWord("not");
        bool? expected =
            SkipWord("null") ? null
            : SkipWord("true") ? true
            : SkipWord("false") ? false
            : throw Unexpected();
        Expression found = new Expression.Is(left, expected);
        return isNegated ? new Expression.Not(found) : found;
    }

    private Expression ReadOperand(int least)
    {
        if (least <= ScriptOperator.Not && SkipWord("not"))
            return new Expression.Not(Read(ScriptOperator.Not));
        if (Peek() == '~')
        {
            _at++;
            var xor = ScriptOperator.All.First(o => o.Symbol == "#");
            return new Expression.Binary(xor, new Expression.Constant(new ScriptValue(-1L)), Read(ScriptOperator.Sum));
        }

        var isNegative = false;
        while (Peek() is '+' or '-')
            isNegative ^= _text[_at++] == '-';
        if (char.IsAsciiDigit(Peek()) || Peek() == '.')
            return ReadNumber(isNegative);
        var value = ReadValue();
        var minus = ScriptOperator.All.First(o => o.Symbol == "-");
        return isNegative ? new Expression.Binary(minus, new Expression.Constant(new ScriptValue(0L)), value) : value;
    }

    private Expression ReadValue()
    {
        var first = Peek();
        if (first == '(')
        {
            _at++;
            var inner = Read(ScriptOperator.Or);
            Expect(')');
            return inner;
        }

        if (first == ':')
        {
            var name = VariableName.ReadAt(_text, _at + 1);
            if (name.Length == 0)
                throw Unexpected();
            _at += 1 + name.Length;
            return Use(name);
        }

        if (SkipWord("case"))
            return ReadCase();
        if (SkipWord("true"))
            return new Expression.Constant(new ScriptValue(true));
        if (SkipWord("false"))
            return new Expression.Constant(new ScriptValue(false));
        if (SkipWord("null"))
            return new Expression.Constant(default);
        return char.IsAsciiLetter(first) || first == '_' ? ReadCall() : throw Unexpected();
    }

    private Expression.Case ReadCase()
    {
        List<(Expression When, Expression Then)> branches = [];
        while (SkipWord("when"))
        {
            var when = Read(ScriptOperator.Or);
            ExpectWord("then");
            branches.Add((when, Read(ScriptOperator.Or)));
        }

        if (branches.Count == 0)
            throw new ScriptException("CASE requires at least one WHEN condition THEN value");
        var otherwise = SkipWord("else") ? Read(ScriptOperator.Or) : new Expression.Constant(default);
        ExpectWord("end");
        return new Expression.Case(branches, otherwise);
    }

    private Expression.Variable Use(string name)
    {
        _variables.Add(name);
        return new Expression.Variable(name);
    }

    private Expression.Call ReadCall()
    {
        var name = VariableName.ReadAt(_text, _at);
        var start = _at;
        _at += name.Length;
        if (Peek() != '(')
        {
            _at = start;
            throw Unexpected();
        }

        _at++;
        List<Expression> arguments = [];
        if (Peek() != ')')
        {
            arguments.Add(Read(ScriptOperator.Or));
            while (Peek() == ',')
            {
                _at++;
                arguments.Add(Read(ScriptOperator.Or));
            }
        }

        Expect(')');
        if (ScriptFunction.LacksSeed(name, arguments.Count))
            arguments.Add(Use(ScriptArguments.DefaultSeed));
        return new Expression.Call(ScriptFunction.Find(name, arguments.Count), arguments);
    }

    private Expression.Constant ReadNumber(bool isNegative)
    {
        var start = _at;
        while (_at < _text.Length && IsPartOfNumber(start))
            _at++;
        var number = (isNegative ? "-" : "") + _text[start.._at];
        if (long.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
            return new Expression.Constant(new ScriptValue(integer));
        var isWhole = _text.AsSpan(start, _at - start).IndexOfAnyExceptInRange('0', '9') < 0;
        if (isWhole)
            throw new ScriptException($"{number} is out of range for a 64-bit integer");
        return double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            ? new Expression.Constant(new ScriptValue(value))
            : throw new ScriptException($"'{number}' is not a number");
    }

    private bool IsPartOfNumber(int start)
    {
        var c = _text[_at];
        var followsExponent = _at > start && _text[_at - 1] is 'e' or 'E';
        return char.IsAsciiDigit(c) || c is '.' or 'e' or 'E' || (c is '+' or '-' && followsExponent);
    }

    /// <summary>Skips whitespace and returns the next character without consuming it; 0 at the end.</summary>
    private char Peek()
    {
        while (_at < _text.Length && char.IsWhiteSpace(_text[_at]))
            _at++;
        return _at < _text.Length ? _text[_at] : '\0';
    }

    /// <summary>Consumes the given word, ignoring case, if it comes next.</summary>
    private bool SkipWord(string word)
    {
        Peek();
        var isNext = VariableName.ReadAt(_text, _at).Equals(word, StringComparison.OrdinalIgnoreCase);
        if (isNext)
            _at += word.Length;
        return isNext;
    }

    private void ExpectWord(string word)
    {
        if (!SkipWord(word))
            throw Unexpected();
    }

    private void Expect(char expected)
    {
        if (Peek() != expected)
            throw Unexpected();
        _at++;
    }

    private ScriptException Unexpected() =>
        new(
            _at >= _text.Length
                ? $"unexpected end of expression '{_text.Trim()}'"
                : $"'{_text[_at..].Trim()}' is not allowed in an expression; {Allowed}"
        );
}
