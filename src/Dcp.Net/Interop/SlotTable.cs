namespace Dcp.Net.Interop;

/// <summary>
/// Maps the user data of kernel events to their handlers: generation (32 bits), slot (24), and 8 bits for the user.
/// Because of the generation, a late event finds no handler, instead of the slot's next one.
/// </summary>
/// <param name="initialGeneration">The initial generation of each slot. Tests set it close to the wraparound.</param>
internal sealed class SlotTable<T>(uint initialGeneration = 0)
    where T : class
{
    private const int IndexShift = 8;
    private const int GenerationShift = 32;
    private const uint IndexMask = 0xFFFFFF;

    private readonly Stack<int> _freeIndexes = new();
    private Slot[] _slots = new Slot[64];
    private int _allocatedCount;

    internal int Count => _allocatedCount - _freeIndexes.Count;

    /// <summary>Adds a handler. The token is its user data, with 0 in the lowest 8 bits.</summary>
    internal ulong Add(T handler)
    {
        if (!_freeIndexes.TryPop(out var index))
        {
            if (_allocatedCount > IndexMask)
                throw new InvalidOperationException("No slot is left on this event loop.");
            if (_allocatedCount == _slots.Length)
                Array.Resize(ref _slots, _allocatedCount * 2);
            index = _allocatedCount++;
            _slots[index].Generation = initialGeneration;
        }

        ref var slot = ref _slots[index];
        slot.Handler = handler;
        // No token is 0, which stands for the reactor itself.
        if (slot.Generation == uint.MaxValue)
            slot.Generation = 0;
        return ((ulong)++slot.Generation << GenerationShift) | ((ulong)index << IndexShift);
    }

    internal T? Find(ulong userData)
    {
        var index = (int)((userData >> IndexShift) & IndexMask);
        if (index >= _allocatedCount)
            return null;
        ref var slot = ref _slots[index];
        return slot.Generation == (uint)(userData >> GenerationShift) ? slot.Handler : null;
    }

    internal void Remove(ulong token)
    {
        var index = (int)((token >> IndexShift) & IndexMask);
        _slots[index].Handler = null;
        _freeIndexes.Push(index);
    }

    /// <summary>A copy of all handlers, for the end of the reactor.</summary>
    internal T[] Snapshot() => [.. _slots.Take(_allocatedCount).Select(slot => slot.Handler).OfType<T>()];

    private struct Slot
    {
        internal T? Handler;
        internal uint Generation;
    }
}
