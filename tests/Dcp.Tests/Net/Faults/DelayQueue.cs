namespace Dcp.Tests.Net.Faults;

/// <summary>
/// Tracks how many delayed bytes become due at which time. Times are timestamps of the reactor's clock.
/// </summary>
internal sealed class DelayQueue
{
    private readonly Queue<(long DueAt, int Length)> _parts = new();
    private int _dueBytes;

    /// <summary>The number of bytes that are waiting, or due but not taken.</summary>
    internal int Length { get; private set; }

    internal void Add(long dueAt, int length)
    {
        _parts.Enqueue((dueAt, length));
        Length += length;
    }

    /// <summary>The number of bytes whose time has come.</summary>
    internal int GetDueBytes(long now)
    {
        while (_parts.TryPeek(out var part) && part.DueAt <= now)
        {
            _dueBytes += part.Length;
            _parts.Dequeue();
        }

        return _dueBytes;
    }

    /// <summary>The time at which more bytes are due, or null. Call it after <see cref="GetDueBytes"/>.</summary>
    internal long? NextDueAt => _parts.TryPeek(out var part) ? part.DueAt : null;

    /// <summary>Removes bytes that are due.</summary>
    internal void Remove(int count)
    {
        _dueBytes -= count;
        Length -= count;
    }
}
