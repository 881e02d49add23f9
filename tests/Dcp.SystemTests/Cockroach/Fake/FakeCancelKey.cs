using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Dcp.SystemTests.Cockroach.Fake;

/// <summary>
/// A cancel key as CockroachDB makes it: 64 bits with the node's id inside, so that any node can pass a request on.
/// </summary>
internal static class FakeCancelKey
{
    private const int SmallIdLimit = 1 << 11;

    /// <summary>
    /// Ids below 2^11: top bit 0, 11 bits of id, 52 random ones. Others: top bit 1, 31 bits of id, 32 random ones.
    /// </summary>
    internal static ulong Create(int nodeId)
    {
        Span<byte> bytes = stackalloc byte[sizeof(ulong)];
        RandomNumberGenerator.Fill(bytes);
        var random = BinaryPrimitives.ReadUInt64BigEndian(bytes);
        return nodeId < SmallIdLimit
            ? ((ulong)nodeId << 52) | (random & ((1UL << 52) - 1))
            : (1UL << 63) | ((ulong)nodeId << 32) | (random & uint.MaxValue);
    }

    internal static int GetNodeId(ulong key) => key >> 63 == 0 ? (int)(key >> 52) : (int)((key >> 32) & int.MaxValue);
}
