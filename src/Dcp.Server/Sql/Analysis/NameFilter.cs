using System.Runtime.CompilerServices;

namespace Dcp.Server.Sql;

/// <summary>
/// A Bloom filter of the names that have a meaning even without a call: some keywords, and the tables, types and
/// operators with an effect. It rules out most other names before their key is computed. Immutable.
/// </summary>
internal sealed class NameFilter
{
    private const int BitsPerWord = 64;

    private readonly ulong[] _words = new ulong[NameKey.BucketCount / BitsPerWord];

    /// <param name="effectKeys">The keys of all names that have an effect.</param>
    internal NameFilter(IEnumerable<ulong> effectKeys)
    {
        var keywordKeys = Keywords.All.Keys.Where(key => !Keywords.IsExpressionWord(Keywords.Classify(key)));
        foreach (var key in effectKeys.Where(key => NameKey.GetUse(key) != NameUse.Call).Concat(keywordKeys))
        {
            var bucket = NameKey.GetBucket(key);
            _words[bucket / BitsPerWord] |= 1UL << (int)bucket;
        }
    }

    private NameFilter() => Array.Fill(_words, ulong.MaxValue);

    /// <summary>The filter that rules out no name.</summary>
    internal static NameFilter All { get; } = new();

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal bool MayContain(uint bucket) => (_words[bucket / BitsPerWord] >> (int)bucket & 1) != 0;
}
