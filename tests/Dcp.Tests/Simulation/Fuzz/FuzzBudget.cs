using System.Globalization;

namespace Dcp.Tests.Simulation.Fuzz;

/// <summary>
/// Selects the cases: DCP_FUZZ_CASES is a percentage of the usual count (default 10), and DCP_FUZZ_FIRST is the first
/// batch (default 1). A batch has its own world with <see cref="BatchSize"/> cases, and its number is its seed. To
/// repeat a failed one, use <c>DCP_FUZZ_FIRST=N DCP_FUZZ_CASES=0</c>, which runs only that batch.
/// </summary>
internal static class FuzzBudget
{
    internal const int BatchSize = 250;

    /// <summary>Returns the batch seeds for a run with the given default number of cases.</summary>
    internal static IEnumerable<int> GetBatchSeeds(int cases) =>
        Enumerable.Range(
            ReadIntVariable("DCP_FUZZ_FIRST", 1),
            Math.Max(1, (int)(cases * (long)ReadIntVariable("DCP_FUZZ_CASES", 10) / 100 / BatchSize))
        );

    private static int ReadIntVariable(string name, int fallback) =>
        int.TryParse(Environment.GetEnvironmentVariable(name), CultureInfo.InvariantCulture, out var value)
            ? value
            : fallback;
}
