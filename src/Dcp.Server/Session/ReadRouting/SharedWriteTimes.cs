using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// Time of the last write of clients that share a name (<c>SET dcp.session = 'user-42'</c>), so that each sees the
/// writes of the others. Two names may share an entry: their clients then use the primary a little longer. Any thread.
/// </summary>
internal sealed class SharedWriteTimes
{
    private const int SlotCount = 1 << 14;

    private readonly long[] _lastWriteAt = new long[SlotCount];
    private readonly int[] _writerCounts = new int[SlotCount];

    internal static int GetSlot(string name)
    {
        var hash = 2166136261u;
        foreach (var letter in name)
            hash = (hash ^ letter) * 16777619;
        return (int)(hash % SlotCount);
    }

    /// <summary>Null while a client may be writing.</summary>
    internal long? GetLastWriteAt(int slot) =>
        Volatile.Read(ref _writerCounts[slot]) > 0 ? null : Volatile.Read(ref _lastWriteAt[slot]);

    internal void BeginWrite(int slot) => Interlocked.Increment(ref _writerCounts[slot]);

    internal void EndWrite(int slot, long now)
    {
        AtomicMax.Update(ref _lastWriteAt[slot], now);
        Interlocked.Decrement(ref _writerCounts[slot]);
    }
}
