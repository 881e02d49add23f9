using System.Numerics;

namespace Dcp.Workload.Workloads.Script;

/// <summary>
/// A seeded permutation of the integers below a size, with the same guarantees as pgbench's <c>permute</c>. It uses a
/// Feistel network, which is invertible and so never repeats a value. Results outside the range are permuted again
/// (cycle walking).
/// </summary>
internal static class Permutation
{
    private const int Rounds = 6;

    public static long Permute(long value, long size, long seed)
    {
        if (size <= 0)
            throw new ScriptException($"permute size must be greater than 0, got {size}");
        var halfBits = (65 - BitOperations.LeadingZeroCount((ulong)(size - 1))) / 2;
        var mask = (1L << halfBits) - 1;
        var position = value % size;
        if (position < 0)
            position += size;
        do
        {
            var (left, right) = (position >>> halfBits, position & mask);
            for (var round = 0; round < Rounds; round++)
                (left, right) = (right, left ^ (ScriptHash.Murmur2(right, seed + round) & mask));
            position = left << halfBits | right;
        } while ((ulong)position >= (ulong)size);

        return position;
    }
}
