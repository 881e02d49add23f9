using System.Globalization;
using CsCheck;

namespace Dcp.Tests;

/// <summary>Makes property tests repeatable. CsCheck's own seed only fixes the first case.</summary>
internal static class Seeds
{
    private static readonly bool s_usesRandomSeeds = Check.Time > 0 || Check.Seed is not null;

    private static readonly ulong s_firstSeed = ulong.Parse(
        Environment.GetEnvironmentVariable("DCP_PROPERTY_SEED") ?? "0",
        CultureInfo.InvariantCulture
    );

    /// <summary>
    /// Generates the same cases in every run, on any number of threads. To repeat a failure, run again and ignore the
    /// printed seed. <c>./test --seed</c> selects other cases. With <c>CsCheck_Time</c>, the printed seeds work.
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
            return cases.Generate(
                new PCG(caseNumber, unchecked((s_firstSeed + caseNumber) * SeedIncrement)),
                min,
                out size
            );
        }
    }
}
