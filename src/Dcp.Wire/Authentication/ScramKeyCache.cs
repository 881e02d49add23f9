using System.Buffers.Binary;
using System.Security.Cryptography;

namespace Dcp.Wire.Authentication;

/// <summary>
/// Keeps keys that were derived from a password, salt and iteration count, so that only a user's first login needs the
/// iterations. Passwords are not stored: entries are found by a keyed hash. The size is limited, and the least recently
/// used entry is removed first. Any thread.
/// </summary>
public sealed class ScramKeyCache
{
    private readonly Lock _lock = new();
    private readonly byte[] _hashKey = RandomNumberGenerator.GetBytes(32);
    private readonly Dictionary<CacheKey, LinkedListNode<(CacheKey CacheKey, ScramKeys Keys)>> _entries = [];
    private readonly LinkedList<(CacheKey CacheKey, ScramKeys Keys)> _lru = new();
    private readonly int _capacity;
    private long _derivationCount;

    /// <param name="capacity">Limit of entries, each about 300 bytes.</param>
    public ScramKeyCache(int capacity = 4096)
    {
        ArgumentOutOfRangeException.ThrowIfNegativeOrZero(capacity);
        _capacity = capacity;
    }

    public int Count
    {
        get
        {
            lock (_lock)
                return _entries.Count;
        }
    }

    /// <summary>The number of derivations.</summary>
    public long DerivationCount => Interlocked.Read(ref _derivationCount);

    /// <summary><see cref="GetOrDerive"/> would return without deriving keys.</summary>
    public bool Contains(ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int iterations)
    {
        var cacheKey = ComputeKey(password, salt, iterations);
        lock (_lock)
            return _entries.ContainsKey(cacheKey);
    }

    /// <summary>
    /// The keys from the cache, or derived now on the calling thread, outside the lock. For passwords that are known to
    /// be correct.
    /// </summary>
    public ScramKeys GetOrDerive(ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int iterations)
    {
        var cacheKey = ComputeKey(password, salt, iterations);
        if (Find(cacheKey) is { } cached)
            return cached;
        var keys = Derive(password, salt, iterations);
        Add(cacheKey, keys);
        return keys;
    }

    /// <summary>
    /// The keys for a password that a client has sent; null if it does not match the verifier. Only correct passwords
    /// are cached, so that guessing cannot empty the cache.
    /// </summary>
    public ScramKeys? Verify(ReadOnlySpan<byte> password, ScramVerifier verifier)
    {
        var cacheKey = ComputeKey(password, verifier.Salt, verifier.Iterations);
        var cached = Find(cacheKey);
        var keys = cached ?? Derive(password, verifier.Salt, verifier.Iterations);
        if (!CryptographicOperations.FixedTimeEquals(keys.StoredKey, verifier.StoredKey))
            return null;
        if (cached is null)
            Add(cacheKey, keys);
        return keys;
    }

    private ScramKeys Derive(ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int iterations)
    {
        Interlocked.Increment(ref _derivationCount);
        return ScramKeys.Derive(password, salt, iterations);
    }

    private ScramKeys? Find(CacheKey cacheKey)
    {
        lock (_lock)
        {
            if (!_entries.TryGetValue(cacheKey, out var node))
                return null;
            _lru.Remove(node);
            _lru.AddFirst(node);
            return node.Value.Keys;
        }
    }

    private void Add(CacheKey cacheKey, ScramKeys keys)
    {
        lock (_lock)
        {
            if (_entries.ContainsKey(cacheKey))
                return;
            if (_entries.Count >= _capacity)
            {
                _entries.Remove(_lru.Last!.Value.CacheKey);
                _lru.RemoveLast();
            }
            _entries.Add(cacheKey, _lru.AddFirst((cacheKey, keys)));
        }
    }

    private CacheKey ComputeKey(ReadOnlySpan<byte> password, ReadOnlySpan<byte> salt, int iterations)
    {
        using var hash = IncrementalHash.CreateHMAC(HashAlgorithmName.SHA256, _hashKey);
        Span<byte> numbers = stackalloc byte[8];
        BinaryPrimitives.WriteInt32LittleEndian(numbers, salt.Length);
        BinaryPrimitives.WriteInt32LittleEndian(numbers[4..], iterations);
        hash.AppendData(numbers);
        hash.AppendData(salt);
        hash.AppendData(password);
        Span<byte> digest = stackalloc byte[32];
        hash.GetHashAndReset(digest);
        return new(
            BinaryPrimitives.ReadUInt128LittleEndian(digest),
            BinaryPrimitives.ReadUInt128LittleEndian(digest[16..])
        );
    }

    private readonly record struct CacheKey(UInt128 Low, UInt128 High);
}
