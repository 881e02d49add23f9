using System.Buffers.Binary;
using System.Numerics;

namespace Dcp.Server.QueryStats;

/// <summary>
/// Maps recent SQL texts to their statistics entries, so that a repeated text is not fingerprinted again. A new
/// text takes the place of an old one. For one reactor.
/// </summary>
internal sealed class RecentSqlCache
{
    private const int SlotBits = 8;

    /// <summary>Maximum length of a cached text, in bytes.</summary>
    private const int MaxLength = 1024;

    private readonly CacheSlot[] _slots = new CacheSlot[1 << SlotBits];

    internal QueryStatsEntry? Find(StatementOwner owner, ReadOnlySpan<byte> sql)
    {
        if (sql.Length > MaxLength)
            return null;
        ref readonly var slot = ref GetSlot(sql);
        return
            slot.Entry is { IsInTable: true } entry
            && sql.SequenceEqual(slot.Text.AsSpan(0, slot.Length))
            && entry.Owner.Matches(owner)
            ? entry
            : null;
    }

    internal void Add(ReadOnlySpan<byte> sql, QueryStatsEntry entry)
    {
        if (sql.Length > MaxLength)
            return;
        ref var slot = ref GetSlot(sql);
        if (slot.Text is null || slot.Text.Length < sql.Length)
            slot.Text = new byte[BitOperations.RoundUpToPowerOf2((uint)sql.Length)];
        sql.CopyTo(slot.Text);
        slot.Length = sql.Length;
        slot.Entry = entry;
    }

    /// <summary>The hash ignores the end of the text, where literal values often are.</summary>
    private ref CacheSlot GetSlot(ReadOnlySpan<byte> sql)
    {
        var hash =
            ReadEightBytes(sql, sql.Length / 2)
            ^ BitOperations.RotateLeft(ReadEightBytes(sql, sql.Length / 4), 17)
            ^ (uint)sql.Length;
        return ref _slots[(hash * 0x9E3779B97F4A7C15) >> (64 - SlotBits)];
    }

    private static ulong ReadEightBytes(ReadOnlySpan<byte> sql, int offset) =>
        sql.Length - offset < sizeof(ulong) ? 0 : BinaryPrimitives.ReadUInt64LittleEndian(sql[offset..]);

    private struct CacheSlot
    {
        internal byte[]? Text;
        internal int Length;
        internal QueryStatsEntry? Entry;
    }
}
