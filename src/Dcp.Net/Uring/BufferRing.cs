using System.Runtime.InteropServices;
using Dcp.Net.Interop;

namespace Dcp.Net.Uring;

/// <summary>
/// The memory into which the kernel receives data (IORING_REGISTER_PBUF_RING). The kernel chooses a buffer when data
/// arrives, so waiting connections hold none. The kernel sees returned buffers after <see cref="Publish"/>.
/// </summary>
internal sealed unsafe class BufferRing : IDisposable
{
    private readonly nint _mapAddress;
    private readonly nuint _mapLength;
    private readonly ProvidedBuffer* _entries;
    private readonly byte* _buffers;
    private readonly int _bufferSize;
    private readonly int _mask;
    private ushort _tail;

    /// <param name="bufferCount">The number of buffers, a power of two up to 32,768.</param>
    /// <param name="bufferSize">The size of each buffer in bytes.</param>
    /// <exception cref="UringException">There is not enough memory, or too much would have to be locked.</exception>
    internal BufferRing(Ring ring, int bufferCount, int bufferSize, ushort groupId = 0)
    {
        var entriesLength = (bufferCount * sizeof(ProvidedBuffer) + 4095) & ~4095;
        (_bufferSize, GroupId) = (bufferSize, groupId);
        _mask = bufferCount - 1;
        _mapLength = (nuint)entriesLength + ((nuint)bufferCount * (nuint)bufferSize);
        _mapAddress = Libc.Map(0, _mapLength, Libc.ProtectReadWrite, Libc.MapPrivate | Libc.MapAnonymous, -1, 0);
        if (_mapAddress == Libc.MapFailed)
            throw new UringException("mmap of the receive buffers", Marshal.GetLastSystemError());

        _entries = (ProvidedBuffer*)_mapAddress;
        _buffers = (byte*)_mapAddress + entriesLength;
        BufferRegistration registration = new()
        {
            RingAddress = (ulong)_entries,
            RingEntries = (uint)bufferCount,
            Group = GroupId,
        };
        try
        {
            ring.Register(UringAbi.RegisterBufferRing, &registration, 1, "IORING_REGISTER_PBUF_RING");
        }
        catch (UringException)
        {
            Dispose();
            throw;
        }

        for (var id = 0; id < bufferCount; id++)
            Return((ushort)id);
        Publish();
    }

    internal ushort GroupId { get; }

    internal byte* GetAddress(ushort id) => _buffers + ((nint)id * _bufferSize);

    internal void Return(ushort id)
    {
        ref var entry = ref _entries[_tail++ & _mask];
        entry.Address = (ulong)GetAddress(id);
        entry.Length = (uint)_bufferSize;
        entry.Id = id;
    }

    /// <summary>Publishes the returned buffers. The ring's tail overlays the first entry's last two bytes.</summary>
    internal void Publish() => Volatile.Write(ref _entries->Reserved, _tail);

    public void Dispose() => _ = Libc.Unmap(_mapAddress, _mapLength);
}
