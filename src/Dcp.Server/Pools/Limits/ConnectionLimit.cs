using System.Runtime.CompilerServices;

namespace Dcp.Server.Pools;

/// <summary>
/// A limit for a number of clients or servers. Any thread. A limit of 0 means none. If the limit is lowered below the
/// present number, new connections are rejected until enough have been closed.
/// </summary>
internal class ConnectionLimit(int limit)
{
    /// <summary>
    /// The limit in the upper 32 bits, and the connection count in the lower. Both change in one step, so that a caller
    /// that lowers the limit knows how many are above it.
    /// </summary>
    private long _state = (long)limit << 32;

    internal int Max
    {
        get => UnpackMax(Volatile.Read(ref _state));
        set => SetMax(value);
    }

    internal int Count => UnpackCount(Volatile.Read(ref _state));

    /// <summary>More connections exist than the limit allows. A connection that is released is then closed.</summary>
    internal bool IsExceeded
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Volatile.Read(ref _state) is var state && UnpackMax(state) > 0 && UnpackCount(state) > UnpackMax(state);
    }

    /// <summary>No further connection is allowed.</summary>
    internal bool IsReached =>
        Volatile.Read(ref _state) is var state && UnpackMax(state) > 0 && UnpackCount(state) >= UnpackMax(state);

    /// <summary>Changes the limit. Returns the number of connections taken.</summary>
    internal int SetMax(int limit)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var newState = ((long)limit << 32) | (uint)UnpackCount(state);
            if (Interlocked.CompareExchange(ref _state, newState, state) == state)
                return UnpackCount(state);
        }
    }

    /// <param name="limit">The caller's own limit, instead of the common one.</param>
    internal bool TryAcquire(int? limit = null)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var max = limit ?? UnpackMax(state);
            if (max > 0 && UnpackCount(state) >= max)
                return false;
            if (Interlocked.CompareExchange(ref _state, state + 1, state) == state)
                return true;
        }
    }

    /// <summary>Counts a connection even above the limit.</summary>
    internal void ForceAcquire() => Interlocked.Increment(ref _state);

    internal void Release() => Interlocked.Decrement(ref _state);

    private static int UnpackMax(long state) => (int)(state >> 32);

    private static int UnpackCount(long state) => (int)state;
}
