namespace Dcp.Workload.Workloads.Script;

/// <summary>A binary operator, with pgbench's precedence.</summary>
/// <param name="Precedence">Higher values bind more tightly.</param>
/// <param name="OnDoubles">Null for an integer-only operator.</param>
internal sealed record ScriptOperator(
    string Symbol,
    int Precedence,
    Func<long, long, ScriptValue> OnIntegers,
    Func<double, double, ScriptValue>? OnDoubles
)
{
    public const int OrLevel = 1;
    public const int AndLevel = 2;
    public const int NotLevel = 3;
    public const int IsLevel = 4;
    public const int ComparisonLevel = 5;
    public const int BitwiseLevel = 6;
    public const int SumLevel = 7;
    public const int ProductLevel = 8;

    /// <summary>Longer symbols come first, because shorter ones are their prefixes.</summary>
    public static IReadOnlyList<ScriptOperator> All { get; } =
    [
        Compare("<>", (a, b) => a != b, (a, b) => a != b),
        Compare("!=", (a, b) => a != b, (a, b) => a != b),
        Compare("<=", (a, b) => a <= b, (a, b) => a <= b),
        Compare(">=", (a, b) => a >= b, (a, b) => a >= b),
        Bitwise("<<", (a, b) => a << (int)b),
        Bitwise(">>", (a, b) => a >> (int)b),
        Compare("<", (a, b) => a < b, (a, b) => a < b),
        Compare(">", (a, b) => a > b, (a, b) => a > b),
        Compare("=", (a, b) => a == b, (a, b) => a == b),
        Bitwise("|", (a, b) => a | b),
        Bitwise("#", (a, b) => a ^ b),
        Bitwise("&", (a, b) => a & b),
        new("+", SumLevel, (a, b) => new(checked(a + b)), (a, b) => new(a + b)),
        new("-", SumLevel, (a, b) => new(checked(a - b)), (a, b) => new(a - b)),
        new("*", ProductLevel, (a, b) => new(checked(a * b)), (a, b) => new(a * b)),
        new("/", ProductLevel, Divide, (a, b) => new(a / b)),
        new("%", ProductLevel, Remainder, null),
    ];

    /// <summary>
    /// Two integers give an integer. If either operand is floating-point, so is the operation, where the operator
    /// supports that. If either is NULL, so is the result.
    /// </summary>
    /// <exception cref="ScriptException">An operand is not a number, or the result overflows.</exception>
    public ScriptValue Apply(ScriptValue left, ScriptValue right)
    {
        if (left.IsNull || right.IsNull)
            return default;
        (left, right) = (left.ToNumber(), right.ToNumber());
        if (OnDoubles is not null && !(left.IsInteger && right.IsInteger))
            return OnDoubles(left.ToDouble(), right.ToDouble());
        var (a, b) = (left.ToInteger(), right.ToInteger());
        try
        {
            return OnIntegers(a, b);
        }
        catch (OverflowException e)
        {
            throw new ScriptException($"{a} {Symbol} {b} is out of range for a 64-bit integer", e);
        }
    }

    internal static ScriptValue Remainder(long left, long right) =>
        right switch
        {
            0 => throw new ScriptException("division by zero"),
            -1 => new(0L),
            _ => new(left % right),
        };

    private static ScriptValue Divide(long left, long right) =>
        right switch
        {
            0 => throw new ScriptException("division by zero"),
            -1 => new(checked(-left)),
            _ => new(left / right),
        };

    private static ScriptOperator Compare(
        string symbol,
        Func<long, long, bool> onIntegers,
        Func<double, double, bool> onDoubles
    ) => new(symbol, ComparisonLevel, (a, b) => new(onIntegers(a, b)), (a, b) => new(onDoubles(a, b)));

    private static ScriptOperator Bitwise(string symbol, Func<long, long, long> compute) =>
        new(symbol, BitwiseLevel, (a, b) => new(compute(a, b)), null);
}
