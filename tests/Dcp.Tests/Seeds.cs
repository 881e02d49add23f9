using CsCheck;

namespace Dcp.Tests;

/// <summary>Makes property tests repeatable. CsCheck's own seed only fixes the first case.</summary>
internal static class Seeds
{
    private static readonly bool s_usesRandomSeeds =
        Environment.GetEnvironmentVariable("DCP_TEST_SLOW") is not null || Check.Time > 0 || Check.Seed is not null;

    /// <summary>
    /// Generates the same cases in every run, on any number of threads. To repeat a failure, run again and ignore the
    /// printed seed. <c>./test --slow</c> and <c>CsCheck_Time</c> search for new cases instead, and their seeds work.
    /// </summary>
    internal static Gen<T> Seeded<T>(this Gen<T> cases) =>
        s_usesRandomSeeds ? cases : new SequentiallySeededGen<T>(cases);

    private sealed class SequentiallySeededGen<T>(Gen<T> cases) : Gen<T>
    {
        /// <summary>2^64 divided by the golden ratio, so that consecutive seeds differ in many bits.</summary>
        private const ulong SeedIncrement = 0x9E3779B97F4A7C15;

        private uint _caseCount;

        public override T Generate(PCG pcg, Size? min, out Size size)
        {
            var caseNumber = Interlocked.Increment(ref _caseCount);
            return cases.Generate(new PCG(caseNumber, unchecked(caseNumber * SeedIncrement)), min, out size);
        }
    }
}
