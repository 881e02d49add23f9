namespace Dcp.Workload.Workloads.Script;

/// <summary>pgbench's integer hash functions, which scatter adjacent values across a table.</summary>
internal static class ScriptHash
{
    /// <summary>64-bit FNV-1a.</summary>
    public static long Fnv1a(long value, long seed)
    {
        const ulong Offset = 0xcbf29ce484222325;
        const ulong Prime = 0x100000001b3;
        var hash = Offset ^ (ulong)seed;
        for (var shift = 0; shift < 64; shift += 8)
            hash = unchecked((hash ^ ((ulong)value >> shift & 0xff)) * Prime);
        return (long)hash;
    }

    /// <summary>64-bit MurmurHash2 of eight bytes.</summary>
    public static long Murmur2(long value, long seed)
    {
        const ulong Factor = 0xc6a4a7935bd1e995;
        const int Shift = 47;
        unchecked
        {
            var part = (ulong)value * Factor;
            part = (part ^ (part >> Shift)) * Factor;
            var hash = (((ulong)seed ^ (sizeof(long) * Factor)) ^ part) * Factor;
            hash = (hash ^ (hash >> Shift)) * Factor;
            return (long)(hash ^ (hash >> Shift));
        }
    }
}
