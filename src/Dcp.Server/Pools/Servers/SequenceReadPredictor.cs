using System.Buffers;
using System.Collections.Concurrent;

namespace Dcp.Server.Pools;

/// <summary>
/// Predicts which writes are followed by currval or lastval in a later transaction, as with PHP's lastInsertId(). A
/// client keeps its server briefly only after those writes, and only once such a read has been seen. Any thread; a lost
/// update only changes a count by one.
/// </summary>
internal sealed class SequenceReadPredictor
{
    /// <summary>Number of holds without a sequence read after which a write no longer holds its server.</summary>
    private const int MaxCredit = 64;

    /// <summary>The credit that a confirmed write loses if its client stays idle instead of reading.</summary>
    private const int IdlePenalty = 8;
    private const int MaxWriteKeys = 1000;

    /// <summary>
    /// The time a server is held after a write: the trial time until a sequence read has followed it, then the maximum.
    /// </summary>
    internal static readonly TimeSpan TrialHoldTime = TimeSpan.FromMilliseconds(250),
        MaxHoldTime = TimeSpan.FromSeconds(1);

    private static readonly SearchValues<byte> s_valueStartBytes = SearchValues.Create("('=0123456789\0"u8);

    private readonly ConcurrentDictionary<int, WriteHistory> _historyByWriteKey = new();

    /// <summary>
    /// A key for the kind of a write: the beginning of its text, which names the table and has no values yet. Never 0.
    /// </summary>
    internal static int GetWriteKey(ReadOnlySpan<byte> sql)
    {
        HashCode hash = new();
        hash.AddBytes(sql.IndexOfAny(s_valueStartBytes) is >= 0 and var end ? sql[..end] : sql);
        return hash.ToHashCode() | 1;
    }

    internal bool ExpectsRead(int writeKey) =>
        _historyByWriteKey.TryGetValue(writeKey, out var history)
            ? history.Credit > 0
            : _historyByWriteKey.Count < MaxWriteKeys;

    /// <summary>The longest time for which an idle client keeps its server after this write.</summary>
    internal TimeSpan GetHoldTime(int writeKey) =>
        _historyByWriteKey.TryGetValue(writeKey, out var history) && history.MaxReads > 0 ? MaxHoldTime : TrialHoldTime;

    /// <summary>Records a write. Returns the number of reads to wait for.</summary>
    internal int RecordWrite(int writeKey)
    {
        if (!ExpectsRead(writeKey))
            return 0;

        var history = _historyByWriteKey.GetOrAdd(writeKey, static _ => new WriteHistory());
        history.Credit--;
        return Math.Max(history.MaxReads, 1);
    }

    /// <summary>Records that a write was followed by this many reads so far.</summary>
    internal void RecordReads(int writeKey, int readCount)
    {
        if (_historyByWriteKey.Count >= MaxWriteKeys && !_historyByWriteKey.ContainsKey(writeKey))
            _historyByWriteKey.Clear();

        var history = _historyByWriteKey.GetOrAdd(writeKey, static _ => new WriteHistory());
        (history.Credit, history.MaxReads) = (MaxCredit, Math.Max(history.MaxReads, readCount));
    }

    /// <summary>Records that a client kept its server in vain, after this many reads.</summary>
    internal void RecordExpiredHold(int writeKey, int readCount)
    {
        if (!_historyByWriteKey.TryGetValue(writeKey, out var history))
            return;

        if (readCount > 0)
            history.MaxReads = readCount;
        else
            history.Credit -= history.MaxReads > 0 ? IdlePenalty : MaxCredit;
    }

    private sealed class WriteHistory
    {
        internal int Credit { get; set; } = MaxCredit;

        /// <summary>The most reads that have followed the write; 0 if none has.</summary>
        internal int MaxReads { get; set; }
    }
}
