using System.Globalization;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// Number of cases: DCP_FUZZ_CASES for each hundred of the usual ones (100), from the batch DCP_FUZZ_FIRST on (1). A
/// batch has its own world with <see cref="BatchSize"/> cases, and its number is its seed. To repeat a failed one, use
/// <c>DCP_FUZZ_FIRST=N DCP_FUZZ_CASES=0</c>, which runs only that batch.
/// </summary>
internal static class FuzzBudget
{
    internal const int BatchSize = 250;

    /// <summary>The seeds of a run that tries so many cases when nothing else is said.</summary>
    internal static IEnumerable<int> Batches(int cases) =>
        Enumerable.Range(
            ReadIntVariable("DCP_FUZZ_FIRST", 1),
            Math.Max(1, (int)(cases * (long)ReadIntVariable("DCP_FUZZ_CASES", 100) / 100 / BatchSize))
        );

    private static int ReadIntVariable(string name, int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value)
            ? value
            : fallback;
}
