using System.Runtime.CompilerServices;
using System.Runtime.InteropServices;

namespace Dcp.Net;

/// <summary>
/// A piece of pinned memory with a filled range, rented from a <see cref="BlockPool"/>. It has one owner at a time: the
/// connection whose input or output it holds. The kernel may read <c>[Start, End)</c> while a send is under way; bytes
/// may be appended behind <see cref="End"/> meanwhile, because a send names its range when it starts.
/// </summary>
internal sealed unsafe class Block
{
    private readonly byte[] _memory;

    internal Block(int capacity, int sizeClass)
    {
        _memory = GC.AllocateUninitializedArray<byte>(capacity, pinned: true);
        Address = (byte*)Unsafe.AsPointer(ref MemoryMarshal.GetArrayDataReference(_memory));
        SizeClass = sizeClass;
    }

    /// <summary>Index of the pool's free list, or -1 for a block too large to be kept.</summary>
    internal int SizeClass { get; }

    internal byte* Address { get; }

    internal int Start { get; private set; }

    internal int End { get; private set; }

    internal Block? Next { get; set; }

    internal int Capacity => _memory.Length;

    internal int Length => End - Start;

    internal int FreeLength => _memory.Length - End;

    /// <summary>Needs no bounds check, because every method that moves the range keeps it inside the memory.</summary>
    internal ReadOnlySpan<byte> WrittenSpan
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => new(Address + Start, Length);
    }

    internal ReadOnlyMemory<byte> WrittenMemory => _memory.AsMemory(Start, End - Start);

    internal Memory<byte> FreeMemory => _memory.AsMemory(End);

    internal Span<byte> FreeSpan => _memory.AsSpan(End);

    internal void Append(ReadOnlySpan<byte> bytes)
    {
        bytes.CopyTo(_memory.AsSpan(End));
        End += bytes.Length;
    }

    /// <summary>Adds bytes that were written to <see cref="FreeSpan"/> to the filled range.</summary>
    internal void Advance(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)FreeLength, nameof(count));
        End += count;
    }

    /// <summary>Removes bytes from the front of the filled range.</summary>
    internal void Consume(int count)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan((uint)count, (uint)Length, nameof(count));
        Start += count;
    }

    internal void Clear() => Start = End = 0;

    /// <summary>Replaces all bytes up to <see cref="End"/>, including the consumed ones, with a pattern.</summary>
    internal void Overwrite() => _memory.AsSpan(0, End).Fill(0xDD);

    /// <summary>Moves the filled range to the front, so that all free space follows it.</summary>
    internal void Compact()
    {
        if (Start == 0)
            return;
        _memory.AsSpan(Start, Length).CopyTo(_memory);
        End -= Start;
        Start = 0;
    }
}
