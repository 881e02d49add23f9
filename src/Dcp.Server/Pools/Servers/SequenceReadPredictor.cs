using System.Buffers;
using System.Collections.Concurrent;

namespace Dcp.Server.Pools;

/// <summary>
/// Predicts which writes are followed by currval or lastval in a later transaction, as with PHP's lastInsertId(). Only
/// after those does a client keep its server briefly, and only once such a read has been seen. Any thread; a lost
/// update only changes a count by one.
/// </summary>
internal sealed class SequenceReadPredictor
{
    /// <summary>A write keeps its server this many times without a read, before it counts as needing none.</summary>
    private const int MaxCredit = 64;

    /// <summary>The credit that a confirmed write loses if its client stays idle instead of reading.</summary>
    private const int IdlePenalty = 8;
    private const int MaxWrites = 1000;

    /// <summary>
    /// The time for which a server is held after a write: without and with an earlier sequence read after that write.
    /// </summary>
    internal static readonly TimeSpan TrialHoldTime = TimeSpan.FromMilliseconds(250),
        MaxHoldTime = TimeSpan.FromSeconds(1);

    private static readonly SearchValues<byte> s_valueStarts = SearchValues.Create("('=0123456789\0"u8);

    private readonly ConcurrentDictionary<int, WriteHistory> _writes = new();

    /// <summary>
    /// A key for the kind of a write: the beginning of its text, which names the table and has no values yet. Never 0.
    /// </summary>
    internal static int GetKey(ReadOnlySpan<byte> sql)
    {
        HashCode hash = new();
        hash.AddBytes(sql.IndexOfAny(s_valueStarts) is >= 0 and var end ? sql[..end] : sql);
        return hash.ToHashCode() | 1;
    }

    internal bool ExpectsRead(int key) =>
        _writes.TryGetValue(key, out var write) ? write.Credit > 0 : _writes.Count < MaxWrites;

    /// <summary>The longest time for which an idle client keeps its server after this write.</summary>
    internal TimeSpan GetHoldTime(int key) =>
        _writes.TryGetValue(key, out var write) && write.MaxReads > 0 ? MaxHoldTime : TrialHoldTime;

    /// <summary>Records a write. Returns the number of reads to wait for.</summary>
    internal int RecordWrite(int key)
    {
        if (!ExpectsRead(key))
            return 0;

        var write = _writes.GetOrAdd(key, static _ => new WriteHistory());
        write.Credit--;
        return Math.Max(write.MaxReads, 1);
    }

    /// <summary>Records that a write was followed by this many reads so far.</summary>
    internal void RecordReads(int key, int readCount)
    {
        if (_writes.Count >= MaxWrites && !_writes.ContainsKey(key))
            _writes.Clear();

        var write = _writes.GetOrAdd(key, static _ => new WriteHistory());
        (write.Credit, write.MaxReads) = (MaxCredit, Math.Max(write.MaxReads, readCount));
    }

    /// <summary>Records that a client kept its server in vain, after this many reads.</summary>
    internal void RecordExpiredHold(int key, int readCount)
    {
        if (!_writes.TryGetValue(key, out var write))
            return;

        if (readCount > 0)
            write.MaxReads = readCount;
        else
            write.Credit -= write.MaxReads > 0 ? IdlePenalty : MaxCredit;
    }

    private sealed class WriteHistory
    {
        internal int Credit { get; set; } = MaxCredit;

        /// <summary>The most reads that have followed the write; 0 if none has.</summary>
        internal int MaxReads { get; set; }
    }
}
