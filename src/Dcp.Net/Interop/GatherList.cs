namespace Dcp.Net.Interop;

/// <summary>
/// Describes a chain of blocks for one <c>sendmsg</c>. A large message then needs few sends, although its blocks stay
/// small and are never copied.
/// </summary>
internal static unsafe class GatherList
{
    /// <summary>Enough for all that a relay queues in one turn. A longer send would delay other connections.</summary>
    private const int MaxBlocks = 8;

    /// <summary>The bytes of memory that <see cref="Write"/> needs.</summary>
    internal static int Size => sizeof(MsgHeader) + (MaxBlocks * sizeof(Iovec));

    /// <summary>The number of bytes that one send can take from a chain.</summary>
    internal static int Measure(Block first)
    {
        var length = first.Length;
        for (var (block, count) = (first.Next, 1); block is not null && count < MaxBlocks; block = block.Next, count++)
            length += block.Length;
        return length;
    }

    /// <param name="length">A result of <see cref="Measure"/>. The chain may have grown since.</param>
    internal static MsgHeader* Write(Block first, int length, byte* memory)
    {
        var header = (MsgHeader*)memory;
        *header = new MsgHeader { Vectors = (Iovec*)(header + 1) };
        for (var block = first; length > 0; block = block.Next!)
        {
            var part = Math.Min(length, block.Length);
            header->Vectors[header->VectorCount++] = new() { Base = block.Address + block.Start, Length = (nuint)part };
            length -= part;
        }

        return header;
    }
}
