using Dcp.Server.Telemetry;

namespace Dcp.Server.Pools;

/// <summary>
/// A limit for the number of connections, shared by the pools of a database or of a user (max_db_connections,
/// max_user_connections), or by clients. Any thread. A limit of 0 means none. If the limit is lowered below the present
/// number, new connections are rejected until enough have been closed.
/// </summary>
internal sealed class ConnectionLimit(int limit)
{
    /// <summary>
    /// The limit in the upper 32 bits, and the connection count in the lower. Both change in one step, so that a caller
    /// that lowers the limit knows how many are above it.
    /// </summary>
    private long _state = (long)limit << 32;

    private long _contendedUntil = long.MinValue;

    /// <summary>The setting that the limit comes from, for the reason why a server is closed.</summary>
    internal string SettingName { get; init; } = "pool_size";

    /// <summary>The reason to close a server whose slot under this limit is needed.</summary>
    internal CloseReason EvictionReason => field ??= CloseReason.Evicted.Format(SettingName);

    internal int Max
    {
        get => UnpackMax(Volatile.Read(ref _state));
        set => SetMax(value);
    }

    internal int Count => UnpackCount(Volatile.Read(ref _state));

    /// <summary>More connections exist than the limit allows. A connection that is released is then closed.</summary>
    internal bool IsExceeded =>
        Volatile.Read(ref _state) is var state && UnpackMax(state) > 0 && UnpackCount(state) > UnpackMax(state);

    /// <summary>A pool with waiting clients was rejected a moment ago.</summary>
    internal bool IsContended(long now) => now < Volatile.Read(ref _contendedUntil);

    internal void MarkContended(long until) => Volatile.Write(ref _contendedUntil, until);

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

    internal void Release() => Interlocked.Decrement(ref _state);

    private static int UnpackMax(long state) => (int)(state >> 32);

    private static int UnpackCount(long state) => (int)state;
}
