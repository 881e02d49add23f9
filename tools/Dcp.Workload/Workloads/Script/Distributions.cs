namespace Dcp.Workload.Workloads.Script;

/// <summary>Random integers between inclusive bounds, with the same distributions as pgbench.</summary>
internal static class Distributions
{
    private const double MinGaussianParameter = 2;
    private const double MinZipfianParameter = 1.001;
    private const double MaxZipfianParameter = 1000;

    public static long Uniform(Random random, long from, long to)
    {
        CheckRange(from, to);
        return from + random.NextInt64(to - from + 1);
    }

    /// <param name="parameter">The rate of decay away from <paramref name="from"/>; greater than 0.</param>
    public static long Exponential(Random random, long from, long to, double parameter)
    {
        CheckRange(from, to);
        if (!(parameter > 0))
            throw new ScriptException($"random_exponential parameter must be greater than 0, got {parameter}");
        var cutoff = Math.Exp(-parameter);
        var uniform = 1 - random.NextDouble();
        return Scale(from, to, -Math.Log(cutoff + ((1 - cutoff) * uniform)) / parameter);
    }

    /// <param name="parameter">Number of standard deviations from the mean to either bound.</param>
    public static long Gaussian(Random random, long from, long to, double parameter)
    {
        CheckRange(from, to);
        if (!(parameter >= MinGaussianParameter))
            throw new ScriptException(
                $"random_gaussian parameter must be at least {MinGaussianParameter}, got {parameter}"
            );

        // Box-Muller transform. Out-of-range values, at most 1 in 20, are redrawn.
        double deviation;
        do
        {
            var radius = Math.Sqrt(-2 * Math.Log(1 - random.NextDouble()));
            deviation = radius * Math.Sin(2 * Math.PI * (1 - random.NextDouble()));
        } while (deviation < -parameter || deviation >= parameter);
        return Scale(from, to, (deviation + parameter) / (2 * parameter));
    }

    /// <param name="parameter">The skew toward the lowest values.</param>
    public static long Zipfian(Random random, long from, long to, double parameter)
    {
        CheckRange(from, to);
        if (!(parameter is >= MinZipfianParameter and <= MaxZipfianParameter))
        {
            throw new ScriptException(
                $"random_zipfian parameter must be between {MinZipfianParameter} and {MaxZipfianParameter}, got {parameter}"
            );
        }

        var count = to - from + 1;
        return count <= 1 ? from : from + (DrawZipfian(random, count, parameter) - 1);
    }

    /// <summary>
    /// The rejection method from Devroye, "Non-Uniform Random Variate Generation", page 551, as in pgbench.
    /// </summary>
    private static long DrawZipfian(Random random, long count, double parameter)
    {
        var b = Math.Pow(2, parameter - 1);
        while (true)
        {
            var u = 1 - random.NextDouble();
            var v = random.NextDouble();
            var x = Math.Floor(Math.Pow(u, -1 / (parameter - 1)));
            var t = Math.Pow(1 + (1 / x), parameter - 1);
            if (x <= count && v * x * (t - 1) / (b - 1) <= t / b)
                return (long)x;
        }
    }

    private static long Scale(long from, long to, double fraction) =>
        from + Math.Min(to - from, (long)((to - from + 1.0) * fraction));

    private static void CheckRange(long from, long to)
    {
        if (from > to)
            throw new ScriptException($"random range {from} to {to} is empty: the lower bound must come first");
        if ((Int128)to - from + 1 > long.MaxValue)
            throw new ScriptException($"random range {from} to {to} is too large");
    }
}
