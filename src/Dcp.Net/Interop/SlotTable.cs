namespace Dcp.Net.Interop;

/// <summary>
/// Maps the user data of kernel events to their handlers: generation (32 bits), slot (24), and 8 bits for the user.
/// Because of the generation, a late event finds no handler, instead of the slot's next one.
/// </summary>
/// <param name="generation">The generation before the first one of each slot. Tests begin near the end.</param>
internal sealed class SlotTable<T>(uint generation = 0)
    where T : class
{
    private const int IndexShift = 8;
    private const int GenerationShift = 32;
    private const uint IndexMask = 0xFFFFFF;

    private readonly Stack<int> _free = new();
    private Slot[] _slots = new Slot[64];
    private int _used;

    internal int Count => _used - _free.Count;

    /// <summary>Adds a handler. The token is its user data, with 0 in the lowest 8 bits.</summary>
    internal ulong Add(T handler)
    {
        if (!_free.TryPop(out var index))
        {
            if (_used > IndexMask)
                throw new InvalidOperationException("No slot is left on this event loop.");
            if (_used == _slots.Length)
                Array.Resize(ref _slots, _used * 2);
            index = _used++;
            _slots[index].Generation = generation;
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
        if (index >= _used)
            return null;
        ref var slot = ref _slots[index];
        return slot.Generation == (uint)(userData >> GenerationShift) ? slot.Handler : null;
    }

    internal void Remove(ulong token)
    {
        var index = (int)((token >> IndexShift) & IndexMask);
        _slots[index].Handler = null;
        _free.Push(index);
    }

    /// <summary>A copy of all handlers, for the end of the reactor.</summary>
    internal T[] Snapshot() => [.. _slots.Take(_used).Select(slot => slot.Handler).OfType<T>()];

    private struct Slot
    {
        internal T? Handler;
        internal uint Generation;
    }
}
