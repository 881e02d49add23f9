using System.Globalization;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// Parses an expression of constants, :variables, operators, CASE, parentheses and functions, with pgbench's operator
/// precedence.
/// </summary>
internal sealed class ExpressionParser
{
    private const int MaxDepth = 100;

    /// <summary>Each term of a sum takes a stack frame when it is evaluated.</summary>
    private const int MaxTerms = 10_000;

    private const string SyntaxHint =
        "use numbers, TRUE, FALSE, NULL, :variables, + - * / %, comparisons, & | # ~ << >>, "
        + "AND, OR, NOT, IS, CASE, parentheses and functions";

    private readonly string _text;
    private readonly List<string> _variables = [];
    private int _position;
    private int _depth;

    /// <summary>The longest chain of operators in the expression that is being read, including its parts.</summary>
    private int _chainLength;

    private ExpressionParser(string text) => _text = text;

    /// <exception cref="ScriptException">The syntax is invalid.</exception>
    /// <returns>The expression and the variables that it uses.</returns>
    public static (Expression Expression, IReadOnlyList<string> Variables) Parse(string text)
    {
        ExpressionParser parser = new(text);
        var expression = parser.ReadExpression(ScriptOperator.OrLevel);
        return parser.Peek() == '\0' ? (expression, parser._variables) : throw parser.CreateSyntaxError();
    }

    /// <summary>Parses operators whose precedence is at least <paramref name="minPrecedence"/>.</summary>
    private Expression ReadExpression(int minPrecedence)
    {
        if (++_depth > MaxDepth)
            throw new ScriptException($"expression is nested more than {MaxDepth} levels deep");
        var outerChainLength = _chainLength;
        _chainLength = 0;
        var left = ReadOperand(minPrecedence);
        while (TryReadOperator(left, minPrecedence) is { } combined)
        {
            if (++_chainLength >= MaxTerms)
                throw new ScriptException($"expression has more than {MaxTerms:N0} terms; split it with \\set");
            left = combined;
        }

        _chainLength = Math.Max(_chainLength, outerChainLength);
        _depth--;
        return left;
    }

    /// <summary>Continues after an operand. Returns null if no operator of sufficient precedence follows.</summary>
    private Expression? TryReadOperator(Expression left, int minPrecedence)
    {
        if (minPrecedence <= ScriptOperator.OrLevel && TrySkipWord("or"))
            return new Expression.LogicalOperation(
                ShortCircuitValue: true,
                left,
                ReadExpression(ScriptOperator.AndLevel)
            );
        if (minPrecedence <= ScriptOperator.AndLevel && TrySkipWord("and"))
            return new Expression.LogicalOperation(
                ShortCircuitValue: false,
                left,
                ReadExpression(ScriptOperator.NotLevel)
            );
        if (minPrecedence <= ScriptOperator.IsLevel)
        {
            if (TrySkipWord("is"))
                return ReadIs(left);
            if (TrySkipWord("isnull"))
                return new Expression.IsTest(left, null);
            if (TrySkipWord("notnull"))
                return new Expression.Not(new Expression.IsTest(left, null));
        }

        Peek();
        var binaryOperator = ScriptOperator.All.FirstOrDefault(o => _text.AsSpan(_position).StartsWith(o.Symbol));
        if (binaryOperator is null || binaryOperator.Precedence < minPrecedence)
            return null;
        _position += binaryOperator.Symbol.Length;
        return new Expression.Binary(binaryOperator, left, ReadExpression(binaryOperator.Precedence + 1));
    }

    private Expression ReadIs(Expression left)
    {
        var isNegated = TrySkipWord("not");
        bool? expected =
            TrySkipWord("null") ? null
            : TrySkipWord("true") ? true
            : TrySkipWord("false") ? false
            : throw CreateSyntaxError();
        Expression test = new Expression.IsTest(left, expected);
        return isNegated ? new Expression.Not(test) : test;
    }

    private Expression ReadOperand(int minPrecedence)
    {
        if (minPrecedence <= ScriptOperator.NotLevel && TrySkipWord("not"))
            return new Expression.Not(ReadExpression(ScriptOperator.NotLevel));
        if (Peek() == '~')
        {
            _position++;
            var xor = ScriptOperator.All.First(o => o.Symbol == "#");
            return new Expression.Binary(
                xor,
                new Expression.Constant(new ScriptValue(-1L)),
                ReadExpression(ScriptOperator.SumLevel)
            );
        }

        var isNegative = false;
        while (Peek() is '+' or '-')
            isNegative ^= _text[_position++] == '-';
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
            _position++;
            var inner = ReadExpression(ScriptOperator.OrLevel);
            Expect(')');
            return inner;
        }

        if (first == ':')
        {
            var name = VariableName.ReadAt(_text, _position + 1);
            if (name.Length == 0)
                throw CreateSyntaxError();
            _position += 1 + name.Length;
            return ReferenceVariable(name);
        }

        if (TrySkipWord("case"))
            return ReadCase();
        if (TrySkipWord("true"))
            return new Expression.Constant(new ScriptValue(true));
        if (TrySkipWord("false"))
            return new Expression.Constant(new ScriptValue(false));
        if (TrySkipWord("null"))
            return new Expression.Constant(default);
        return char.IsAsciiLetter(first) || first == '_' ? ReadCall() : throw CreateSyntaxError();
    }

    private Expression.Case ReadCase()
    {
        List<(Expression When, Expression Then)> branches = [];
        while (TrySkipWord("when"))
        {
            var when = ReadExpression(ScriptOperator.OrLevel);
            ExpectWord("then");
            branches.Add((when, ReadExpression(ScriptOperator.OrLevel)));
        }

        if (branches.Count == 0)
            throw new ScriptException("CASE requires at least one WHEN condition THEN value");
        var elseValue = TrySkipWord("else") ? ReadExpression(ScriptOperator.OrLevel) : new Expression.Constant(default);
        ExpectWord("end");
        return new Expression.Case(branches, elseValue);
    }

    private Expression.Variable ReferenceVariable(string name)
    {
        _variables.Add(name);
        return new Expression.Variable(name);
    }

    private Expression.Call ReadCall()
    {
        var name = VariableName.ReadAt(_text, _position);
        var start = _position;
        _position += name.Length;
        if (Peek() != '(')
        {
            _position = start;
            throw CreateSyntaxError();
        }

        _position++;
        List<Expression> arguments = [];
        if (Peek() != ')')
        {
            arguments.Add(ReadExpression(ScriptOperator.OrLevel));
            while (Peek() == ',')
            {
                _position++;
                arguments.Add(ReadExpression(ScriptOperator.OrLevel));
            }
        }

        Expect(')');
        if (ScriptFunction.LacksSeed(name, arguments.Count))
            arguments.Add(ReferenceVariable(ScriptArguments.DefaultSeed));
        return new Expression.Call(ScriptFunction.Find(name, arguments.Count), [.. arguments]);
    }

    private Expression.Constant ReadNumber(bool isNegative)
    {
        var start = _position;
        while (_position < _text.Length && IsPartOfNumber(start))
            _position++;
        var number = (isNegative ? "-" : "") + _text[start.._position];
        if (long.TryParse(number, NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var integer))
            return new Expression.Constant(new ScriptValue(integer));
        var isInteger = _text.AsSpan(start, _position - start).IndexOfAnyExceptInRange('0', '9') < 0;
        if (isInteger)
            throw new ScriptException($"{number} is out of range for a 64-bit integer");
        return double.TryParse(number, NumberStyles.Float, CultureInfo.InvariantCulture, out var value)
            ? new Expression.Constant(new ScriptValue(value))
            : throw new ScriptException($"'{number}' is not a number");
    }

    private bool IsPartOfNumber(int start)
    {
        var c = _text[_position];
        var followsExponent = _position > start && _text[_position - 1] is 'e' or 'E';
        return char.IsAsciiDigit(c) || c is '.' or 'e' or 'E' || (c is '+' or '-' && followsExponent);
    }

    /// <summary>Skips whitespace and returns the next character without consuming it; 0 at the end.</summary>
    private char Peek()
    {
        while (_position < _text.Length && char.IsWhiteSpace(_text[_position]))
            _position++;
        return _position < _text.Length ? _text[_position] : '\0';
    }

    /// <summary>Consumes the given word, ignoring case, if it comes next.</summary>
    private bool TrySkipWord(string word)
    {
        Peek();
        var isNext = VariableName.ReadAt(_text, _position).Equals(word, StringComparison.OrdinalIgnoreCase);
        if (isNext)
            _position += word.Length;
        return isNext;
    }

    private void ExpectWord(string word)
    {
        if (!TrySkipWord(word))
            throw CreateSyntaxError();
    }

    private void Expect(char expected)
    {
        if (Peek() != expected)
            throw CreateSyntaxError();
        _position++;
    }

    private ScriptException CreateSyntaxError() =>
        new(
            _position >= _text.Length
                ? $"unexpected end of expression '{_text.Trim()}'"
                : $"'{_text[_position..].Trim()}' is not allowed in an expression; {SyntaxHint}"
        );
}
