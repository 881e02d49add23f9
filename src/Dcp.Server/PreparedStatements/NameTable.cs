using System.Numerics;
using System.Runtime.InteropServices;

namespace Dcp.Server.PreparedStatements;

/// <summary>
/// A hash table of one client's statement names. It has no references, so the garbage collector never looks inside.
/// Each entry is followed by its name. A position is the offset of that name; 0 means none. Positions are valid until
/// the next <see cref="Add"/> or <see cref="Trim"/>.
/// </summary>
internal struct NameTable()
{
    private const int EntrySize = 21;
    private const int RemovedSlot = int.MinValue;

    /// <summary>The number of bytes of entries for each bucket, which is about two entries.</summary>
    private const int BytesPerBucket = 64;

    private byte[] _bytes = [];
    private int[] _buckets = [];
    private int _usedLength;
    private int _liveLength;

    internal int Count { readonly get; private set; }

    internal readonly int AllocatedBytes => _bytes.Length + (_buckets.Length * sizeof(int));

    internal readonly ref Entry this[int position] =>
        ref MemoryMarshal.AsRef<Entry>(_bytes.AsSpan(position - EntrySize, EntrySize));

    internal readonly ReadOnlySpan<byte> GetName(int position) => _bytes.AsSpan(position, this[position].NameLength);

    /// <summary>The first entry that may have this hash. <see cref="Entry.Next"/> leads to the others.</summary>
    internal readonly int GetFirst(int hash) => Count == 0 ? 0 : GetBucket(hash);

    /// <summary>The entry that was added after this one, or the first one for 0.</summary>
    internal readonly int GetFollowing(int position)
    {
        do position += EntrySize + (position == 0 ? 0 : this[position].NameLength);
        while (position <= _usedLength && this[position].Slot == RemovedSlot);
        return position <= _usedLength ? position : 0;
    }

    /// <summary>The entry with this slot, which must exist.</summary>
    internal readonly ref Entry Get(int hash, int slot) => ref this[GetLink(hash, slot)];

    internal void Add(int hash, int slot, ReadOnlySpan<byte> name)
    {
        if (_usedLength + EntrySize + name.Length > _bytes.Length)
            Resize(2 * (_liveLength + EntrySize + name.Length));
        Append(
            new Entry
            {
                Hash = hash,
                Slot = slot,
                NameLength = checked((byte)name.Length),
            },
            name
        );
    }

    internal void Remove(int hash, int slot)
    {
        ref var link = ref GetLink(hash, slot);
        ref var entry = ref this[link];
        (link, entry.Slot) = (entry.Next, RemovedSlot);
        _liveLength -= EntrySize + entry.NameLength;
        if (--Count == 0)
            _usedLength = 0;
    }

    /// <summary>Frees spare capacity, except for enough to keep the cost of growing constant for each name.</summary>
    internal void Trim()
    {
        if (_bytes.Length > _liveLength + (_liveLength / 4) + (2 * BytesPerBucket))
            Resize(_liveLength + (_liveLength / 8));
    }

    private readonly ref int GetBucket(int hash) => ref _buckets[hash & (_buckets.Length - 1)];

    private readonly ref int GetLink(int hash, int slot)
    {
        ref var link = ref GetBucket(hash);
        while (this[link].Slot != slot)
            link = ref this[link].Next;
        return ref link;
    }

    private void Append(Entry entry, ReadOnlySpan<byte> name)
    {
        var position = _usedLength + EntrySize;
        ref var bucket = ref GetBucket(entry.Hash);
        (entry.Next, bucket) = (bucket, position);
        this[position] = entry;
        name.CopyTo(_bytes.AsSpan(position));
        _usedLength = position + name.Length;
        _liveLength += EntrySize + name.Length;
        Count++;
    }

    private void Resize(int capacity)
    {
        var bucketCount = BitOperations.RoundUpToPowerOf2((uint)(capacity / BytesPerBucket) + 1);
        NameTable resized = new() { _bytes = new byte[capacity], _buckets = new int[bucketCount] };
        for (var position = GetFollowing(0); position != 0; position = GetFollowing(position))
            resized.Append(this[position], GetName(position));
        this = resized;
    }

    [StructLayout(LayoutKind.Sequential, Pack = 1, Size = EntrySize)]
    internal struct Entry
    {
        internal long MinParseTick;
        internal int Hash;
        internal int Next;

        /// <summary>
        /// A <see cref="SharedDefinition.Id"/>, or the complement of a <see cref="ClientStatement.Index"/>.
        /// </summary>
        internal int Slot;
        internal byte NameLength;
    }
}
