namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// A function that expressions can call. These are pgbench's numeric and random functions
/// (https://www.postgresql.org/docs/current/pgbench.html#PGBENCH-BUILTIN-FUNCTIONS), plus min and max as aliases for
/// least and greatest.
/// </summary>
/// <param name="Signature">Name and arguments, for error messages.</param>
/// <param name="Evaluate">Receives a valid number of arguments, all numeric.</param>
internal sealed record ScriptFunction(
    string Name,
    string Signature,
    int MinArguments,
    int MaxArguments,
    Func<Random, ScriptValue[], ScriptValue> Evaluate
)
{
    private const int MaxVariadicArguments = 100;

    private static readonly ScriptFunction[] All =
    [
        new("abs", "abs(x)", 1, 1, (_, a) =>
            a[0].IsInteger ? new(Absolute(a[0].ToInteger())) : new(Math.Abs(a[0].ToDouble()))
        ),
        new("double", "double(x)", 1, 1, (_, a) => new(a[0].ToDouble())),
        new("exp", "exp(x)", 1, 1, (_, a) => new(Math.Exp(a[0].ToDouble()))),
        new("greatest", "greatest(x, ...)", 1, MaxVariadicArguments, (_, a) => MinOrMax(a, Math.Max, Math.Max)),
        new("hash", "hash(x, seed)", 2, 2, (_, a) => new(ScriptHash.Murmur2(a[0].ToInteger(), a[1].ToInteger()))),
        new("hash_fnv1a", "hash_fnv1a(x, seed)", 2, 2, (_, a) =>
            new(ScriptHash.Fnv1a(a[0].ToInteger(), a[1].ToInteger()))
        ),
        new("hash_murmur2", "hash_murmur2(x, seed)", 2, 2, (_, a) =>
            new(ScriptHash.Murmur2(a[0].ToInteger(), a[1].ToInteger()))
        ),
        new("int", "int(x)", 1, 1, (_, a) => new(a[0].ToInteger())),
        new("least", "least(x, ...)", 1, MaxVariadicArguments, (_, a) => MinOrMax(a, Math.Min, Math.Min)),
        new("ln", "ln(x)", 1, 1, (_, a) => new(Math.Log(a[0].ToDouble()))),
        new("max", "max(x, ...)", 1, MaxVariadicArguments, (_, a) => MinOrMax(a, Math.Max, Math.Max)),
        new("min", "min(x, ...)", 1, MaxVariadicArguments, (_, a) => MinOrMax(a, Math.Min, Math.Min)),
        new("mod", "mod(i, j)", 2, 2, (_, a) => ScriptOperator.Remainder(a[0].ToInteger(), a[1].ToInteger())),
        new("permute", "permute(i, size, seed)", 3, 3, (_, a) =>
            new(Permutation.Permute(a[0].ToInteger(), a[1].ToInteger(), a[2].ToInteger()))
        ),
        new("pi", "pi()", 0, 0, (_, _) => new(Math.PI)),
        new("pow", "pow(x, y)", 2, 2, (_, a) => new(Math.Pow(a[0].ToDouble(), a[1].ToDouble()))),
        new("power", "power(x, y)", 2, 2, (_, a) => new(Math.Pow(a[0].ToDouble(), a[1].ToDouble()))),
        new("random", "random(from, to)", 2, 2, (r, a) =>
            new(Distributions.Uniform(r, a[0].ToInteger(), a[1].ToInteger()))
        ),
        new("random_exponential", "random_exponential(from, to, parameter)", 3, 3, (r, a) =>
            new(Distributions.Exponential(r, a[0].ToInteger(), a[1].ToInteger(), a[2].ToDouble()))
        ),
        new("random_gaussian", "random_gaussian(from, to, parameter)", 3, 3, (r, a) =>
            new(Distributions.Gaussian(r, a[0].ToInteger(), a[1].ToInteger(), a[2].ToDouble()))
        ),
        new("random_zipfian", "random_zipfian(from, to, parameter)", 3, 3, (r, a) =>
            new(Distributions.Zipfian(r, a[0].ToInteger(), a[1].ToInteger(), a[2].ToDouble()))
        ),
        new("sqrt", "sqrt(x)", 1, 1, (_, a) => new(Math.Sqrt(a[0].ToDouble()))),
    ];

    /// <summary>Returns true if the call omits the function's optional seed argument.</summary>
    public static bool LacksSeed(string name, int argumentCount) =>
        All.Any(function =>
            function.Name.Equals(name, StringComparison.OrdinalIgnoreCase)
            && function.Signature.EndsWith(", seed)", StringComparison.Ordinal)
            && argumentCount == function.MaxArguments - 1
        );

    /// <exception cref="ScriptException">The function is unknown, or the number of arguments is wrong.</exception>
    public static ScriptFunction Find(string name, int argumentCount)
    {
        var function = All.FirstOrDefault(f => f.Name.Equals(name, StringComparison.OrdinalIgnoreCase))
            ?? throw new ScriptException(
                $"unknown function {name}; available: {string.Join(", ", All.Select(f => f.Signature))}"
            );
        return argumentCount >= function.MinArguments && argumentCount <= function.MaxArguments
            ? function
            : throw new ScriptException(
                $"function {name} does not take {argumentCount} arguments; expected {function.Signature}"
            );
    }

    private static long Absolute(long value) =>
        value == long.MinValue
            ? throw new ScriptException($"abs({value}) is out of range for a 64-bit integer")
            : Math.Abs(value);

    private static ScriptValue MinOrMax(
        ScriptValue[] values,
        Func<long, long, long> onIntegers,
        Func<double, double, double> onDoubles
    ) =>
        values.All(v => v.IsInteger)
            ? new(values.Select(v => v.ToInteger()).Aggregate(onIntegers))
            : new(values.Select(v => v.ToDouble()).Aggregate(onDoubles));
}
