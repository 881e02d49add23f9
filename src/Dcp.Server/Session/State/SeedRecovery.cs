using System.Numerics;

namespace Dcp.Server.Session;

/// <summary>
/// Finds the argument of setseed from the next two numbers of random(), by running PostgreSQL's generators backward. So
/// it does not matter which code has set or computed a seed. The second number confirms each result, and an unknown
/// generator yields none.
/// </summary>
internal static class SeedRecovery
{
    private const ulong SplitMixIncrement = 0x9E3779B97F4A7C15,
        SplitMixFirstFactor = 0xBF58476D1CE4E5B9,
        SplitMixSecondFactor = 0x94D049BB133111EB,
        Rand48Factor = 0x5DEECE66D,
        Rand48Increment = 11;

    /// <summary>The inverses of the generators' factors, modulo the size of their states.</summary>
    private const ulong SplitMixFirstInverse = 0x96DE1B173F119089,
        SplitMixSecondInverse = 0x319642B2D24D8EC3,
        Rand48Inverse = 0xDFE05BCB1365,
        InverseOf5 = 0xCCCCCCCCCCCCCCCD,
        InverseOf9 = 0x8E38E38E38E38E39;

    /// <summary>Null if no seed begins with these numbers, usually because others were drawn before them.</summary>
    internal static double? Find(double first, double second) =>
        FindForRand48(first, second) ?? FindForXoroshiro(first, second);

    /// <summary>Up to PostgreSQL 14. A number is the whole state of 48 bits, and so is a seed.</summary>
    private static double? FindForRand48(double first, double second)
    {
        const int bits = 48;
        const ulong mask = (1UL << bits) - 1;
        var state = (ulong)Math.ScaleB(first, bits);
        if (Math.ScaleB(unchecked((state * Rand48Factor) + Rand48Increment) & mask, -bits) != second)
            return null;

        var previous = unchecked((state - Rand48Increment) * Rand48Inverse);
        return ToSeed(unchecked((long)(previous << (64 - bits))) >> (64 - bits), (long)(mask >> 1));
    }

    /// <summary>
    /// Since PostgreSQL 15: xoroshiro128**, whose state comes from splitmix64. A number lacks 12 bits of the state's
    /// first half, so each of their values is tried.
    /// </summary>
    private static double? FindForXoroshiro(double first, double second)
    {
        const int bits = 52;
        const long maxSeed = (1L << bits) - 1;
        var knownBits = (ulong)Math.ScaleB(first, bits) << (64 - bits);
        unchecked
        {
            for (var lostBits = 0UL; lostBits < 1 << (64 - bits); lostBits++)
            {
                var firstHalf = BitOperations.RotateRight((knownBits | lostBits) * InverseOf9, 7) * InverseOf5;
                var counter = Unmix(firstHalf);
                var seed = (long)(counter - SplitMixIncrement);
                if (seed is < -maxSeed or > maxSeed)
                    continue;

                var both = firstHalf ^ Mix(counter + SplitMixIncrement);
                var next = BitOperations.RotateLeft(firstHalf, 24) ^ both ^ (both << 16);
                if (Math.ScaleB((BitOperations.RotateLeft(next * 5, 7) * 9) >> (64 - bits), -bits) == second)
                    return ToSeed(seed, maxSeed);
            }
        }

        return null;
    }

    private static ulong Mix(ulong value)
    {
        value = unchecked((value ^ (value >> 30)) * SplitMixFirstFactor);
        value = unchecked((value ^ (value >> 27)) * SplitMixSecondFactor);
        return value ^ (value >> 31);
    }

    private static ulong Unmix(ulong value)
    {
        value = unchecked((value ^ (value >> 31) ^ (value >> 62)) * SplitMixSecondInverse);
        value = unchecked((value ^ (value >> 27) ^ (value >> 54)) * SplitMixFirstInverse);
        return value ^ (value >> 30) ^ (value >> 60);
    }

    /// <summary>setseed multiplies its argument by the maximum, and cuts the fraction off.</summary>
    private static double? ToSeed(long integer, long max)
    {
        var seed = (double)integer / max;
        if ((long)(seed * max) != integer)
            seed = integer < 0 ? Math.BitDecrement(seed) : Math.BitIncrement(seed);
        return Math.Abs(seed) <= 1 ? seed : null;
    }
}
