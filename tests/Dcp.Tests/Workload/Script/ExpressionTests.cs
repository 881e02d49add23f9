using CsCheck;
using Dcp.Workload.Workloads.Script;

namespace Dcp.Tests.Workload.Script;

public sealed class ExpressionTests
{
    [Theory]
    [InlineData("1", "1")]
    [InlineData("1 + 2 * 3", "7")]
    [InlineData("(1 + 2) * 3", "9")]
    [InlineData("10 - 4 - 3", "3")]
    [InlineData("7 / 2", "3")]
    [InlineData("-7 / 2", "-3")]
    [InlineData("-7 % 3", "-1")]
    [InlineData("7 / 2.0", "3.5")]
    [InlineData("1e3", "1000")]
    [InlineData(".5 * 4", "2")]
    [InlineData("1.5e-1+1", "1.15")]
    [InlineData("- (2 + 3)", "-5")]
    [InlineData("--2", "2")]
    [InlineData("-9223372036854775808", "-9223372036854775808")]
    [InlineData("-9223372036854775808 % -1", "0")]
    [InlineData("1.0 / 3", "0.333333333333333")]
    [InlineData(":n * 2", "84")]
    [InlineData(":text + 1", "8")]
    [InlineData(":x", "2.5")]
    [InlineData("abs(-3) + abs(-1.5)", "4.5")]
    [InlineData("greatest(1, 5, 3)", "5")]
    [InlineData("least(1, 0.5)", "0.5")]
    [InlineData("max(2, 3) - min(2, 3)", "1")]
    [InlineData("int(5.4 + 3.8)", "9")]
    [InlineData("int(2.5)", "2")]
    [InlineData("double(5432)", "5432")]
    [InlineData("mod(54, 32)", "22")]
    [InlineData("sqrt(2.0)", "1.4142135623731")]
    [InlineData("pow(2.0, 10)", "1024")]
    [InlineData("int(pi() * 1000)", "3142")]
    [InlineData("ln(exp(2))", "2")]
    [InlineData("ABS ( -1 )", "1")]
    [InlineData("random(5, 5)", "5")]
    [InlineData("random(9223372036854775807, 9223372036854775807)", "9223372036854775807")]
    [InlineData("random(1, 9223372036854775807) > 0", "true")]
    [InlineData("random(-9223372036854775807 - 1, -2) < -1", "true")]
    [InlineData("random_gaussian(1, 9223372036854775807, 2) > 0", "true")]
    [InlineData("random_exponential(1, 9223372036854775807, 1) > 0", "true")]
    [InlineData("random_zipfian(1, 9223372036854775807, 1.001) > 0", "true")]
    [InlineData("random_zipfian(5, 5, 1.5)", "5")]
    [InlineData("1 < 2 and not 2 < 1", "true")]
    [InlineData("false or 1 > 2.5", "false")]
    [InlineData("1 = 1 or 1 / 0 = 1", "true")]
    [InlineData("null and 1", null)]
    [InlineData("1 + null", null)]
    [InlineData(":nothing + 1", null)]
    [InlineData(":nothing is null", "true")]
    [InlineData(":n is not null", "true")]
    [InlineData("(1 = 1) is true", "true")]
    [InlineData(":n isnull or :n notnull", "true")]
    [InlineData("case when :n < 5 then 1 when :n then 2 else 3 end + 1", "3")]
    [InlineData("case when null then 1 end", null)]
    [InlineData("6 & 3 | 8", "10")]
    [InlineData("1 << 3 >> 1", "4")]
    [InlineData("~0 # 5", "-6")]
    public void Expressions_have_the_values_that_pgbench_gives_them(string text, string? expected) =>
        Assert.Equal(expected, Evaluate(text).ToSql());

    [Theory]
    [InlineData("", "unexpected end of expression ''")]
    [InlineData("1 +", "unexpected end of expression '1 +'")]
    [InlineData("(1", "unexpected end of expression '(1'")]
    [InlineData(
        "1 2",
        "'2' is not allowed in an expression; use numbers, TRUE, FALSE, NULL, :variables, + - * / %, comparisons, "
    )]
    [InlineData("case when 1 then 2", "unexpected end of expression 'case when 1 then 2'")]
    [InlineData("case 1 end", "CASE requires at least one WHEN condition THEN value")]
    [InlineData("1 is 2", "'2' is not allowed in an expression")]
    [InlineData("'a'", "''a'' is not allowed in an expression")]
    [InlineData(":", "':' is not allowed in an expression")]
    [InlineData("1.2.3", "'1.2.3' is not a number")]
    [InlineData("9223372036854775808", "9223372036854775808 is out of range for a 64-bit integer")]
    [InlineData("debug(1)", "unknown function debug; available: abs(x), double(x), exp(x), greatest(x, ...)")]
    [InlineData("random(1)", "function random does not take 1 arguments; expected random(from, to)")]
    [InlineData("pi(1)", "function pi does not take 1 arguments; expected pi()")]
    public void Invalid_expressions_are_rejected_with_the_allowed_syntax(string text, string expectedError) =>
        Assert.StartsWith(
            expectedError,
            Assert.Throws<ScriptException>(() => ExpressionParser.Parse(text)).Message,
            StringComparison.Ordinal
        );

    [Theory]
    [InlineData("1 / 0", "division by zero")]
    [InlineData("1 % 0", "division by zero")]
    [InlineData("mod(1, 0)", "division by zero")]
    [InlineData("9223372036854775807 + 1", "9223372036854775807 + 1 is out of range for a 64-bit integer")]
    [InlineData("-9223372036854775808 / -1", "-9223372036854775808 / -1 is out of range for a 64-bit integer")]
    [InlineData("int(1e300)", "1E+300 is out of range for a 64-bit integer")]
    [InlineData(":word + 1", "'abc' is not a number")]
    [InlineData("not 5", "'5' is neither true nor false")]
    [InlineData("1 + (1 = 1)", "true is not a number")]
    [InlineData(":missing", "variable :missing is not set; available: :n, :nothing, :text, :word, :x")]
    [InlineData("random(0, 9223372036854775807)", "random range 0 to 9223372036854775807 is too large")]
    [InlineData("random(2, 1)", "random range 2 to 1 is empty")]
    [InlineData("random_gaussian(1, 2, 1.9)", "random_gaussian parameter must be at least 2, got 1.9")]
    [InlineData("random_exponential(1, 2, 0)", "random_exponential parameter must be greater than 0, got 0")]
    [InlineData("random_zipfian(1, 2, 1)", "random_zipfian parameter must be between 1.001 and 1000, got 1")]
    [InlineData(
        "random(-9223372036854775807, 9223372036854775806)",
        "random range -9223372036854775807 to 9223372036854775806 is too large"
    )]
    public void Evaluation_errors_are_reported(string text, string expectedError) =>
        Assert.StartsWith(
            expectedError,
            Assert.Throws<ScriptException>(() => Evaluate(text)).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Deep_nesting_is_rejected_without_a_stack_overflow() =>
        Assert.Contains(
            "more than 100 levels",
            Assert.Throws<ScriptException>(() => ExpressionParser.Parse(new string('(', 100_000))).Message,
            StringComparison.Ordinal
        );

    [Fact]
    public void Random_text_is_parsed_or_rejected_with_a_ScriptException() =>
        Gen.String[Gen.Char[":a1.e+-*/%(), \trandom_<=>notcsewh|#~"], 0, 30]
            .Seeded()
            .Sample(text =>
            {
                try
                {
                    ExpressionParser.Parse(text);
                }
                catch (ScriptException)
                {
                    // A rejection is acceptable too.
                }
            });

    [Fact]
    public void Random_numbers_are_within_their_bounds() =>
        Gen.Select(Gen.Int, Gen.Long[-1_000_000, 1_000_000], Gen.Long[0, 1_000_000], Gen.Double[0.01, 50])
            .Seeded()
            .Sample(
                (seed, from, length, parameter) =>
                {
                    Random random = new(seed);
                    Assert.InRange(Distributions.Uniform(random, from, from + length), from, from + length);
                    Assert.InRange(
                        Distributions.Exponential(random, from, from + length, parameter),
                        from,
                        from + length
                    );
                    Assert.InRange(
                        Distributions.Gaussian(random, from, from + length, 2 + parameter),
                        from,
                        from + length
                    );
                    Assert.InRange(
                        Distributions.Zipfian(random, from, from + length, 1.001 + parameter),
                        from,
                        from + length
                    );
                }
            );

    [Fact]
    public void Distributions_have_their_shapes()
    {
        Random random = new(7);

        // From pgbench's documentation: of a Gaussian with parameter 4, 67 % lie in the middle quarter; the
        // exponential's share of the first number is about (1 - e^(-p/n)) / (1 - e^-p); the zipfian's first two compare
        // as 2^s.
        Assert.InRange(
            MeasureShare(() => Distributions.Gaussian(random, 1, 1000, 4), n => n is > 375 and <= 625),
            0.66,
            0.70
        );
        Assert.InRange(MeasureShare(() => Distributions.Exponential(random, 1, 10, 5), n => n == 1), 0.38, 0.42);
        var shareOfOnes = MeasureShare(() => Distributions.Zipfian(random, 1, 1000, 2), n => n == 1);
        Assert.InRange(
            shareOfOnes / MeasureShare(() => Distributions.Zipfian(random, 1, 1000, 2), n => n == 2),
            3.7,
            4.3
        );
        Assert.InRange(MeasureShare(() => Distributions.Uniform(random, 1, 4), n => n == 4), 0.24, 0.26);
    }

    private static double MeasureShare(Func<long> draw, Func<long, bool> isCounted)
    {
        const int SampleCount = 50_000;
        return (double)Enumerable.Range(0, SampleCount).Count(_ => isCounted(draw())) / SampleCount;
    }

    private static ScriptValue Evaluate(string text)
    {
        ScriptContext context = new(new Random(1));
        context.Set("n", new ScriptValue(42L));
        context.Set("x", new ScriptValue(2.5));
        context.Set("text", new ScriptValue("7"));
        context.Set("word", new ScriptValue("abc"));
        context.Set("nothing", new ScriptValue(null));
        return ExpressionParser.Parse(text).Expression.Evaluate(context);
    }

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(5)]
    [InlineData(1000)]
    [InlineData(1025)]
    public void A_permutation_has_each_number_once(int size)
    {
        foreach (var seed in new[] { 0L, 7, -1 })
        {
            long[] permuted = [.. Enumerable.Range(0, size).Select(i => Permutation.Permute(i, size, seed))];
            Assert.Equal(Enumerable.Range(0, size).Select(i => (long)i), permuted.Order());
            Assert.Equal(permuted[^1], Permutation.Permute(-1, size, seed));
        }

        if (size == 1000)
            Assert.NotEqual(Permutation.Permute(3, size, 1), Permutation.Permute(3, size, 2));
        Assert.InRange(Permutation.Permute(long.MinValue, long.MaxValue, 3), 0, long.MaxValue - 1);
        for (var seed = 0; seed < 20; seed++)
            Assert.InRange(Permutation.Permute(long.MaxValue - 1, long.MaxValue, seed), 0, long.MaxValue - 1);
    }
}
