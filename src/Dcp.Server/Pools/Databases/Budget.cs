namespace Dcp.Server.Pools;

/// <summary>
/// A limit for the number of connections, shared by the pools of a database or of a user (max_db_connections,
/// max_user_connections), or by clients. Any thread. A limit of 0 means none. If the limit is lowered below the present
/// number, new connections are refused until enough have been closed.
/// </summary>
internal sealed class Budget(int limit)
{
    /// <summary>
    /// The limit in the upper half, and the number taken in the lower. Both change in one step, so that a caller that
    /// lowers the limit knows how many are above it.
    /// </summary>
    private long _state = (long)limit << 32;

    private long _wantedUntil = long.MinValue;

    /// <summary>The setting that the limit comes from, for the reason why a server is closed.</summary>
    internal string Setting { get; init; } = "pool_size";

    internal int Limit
    {
        get => LimitOf(Volatile.Read(ref _state));
        set => SetLimit(value);
    }

    internal int Taken => TakenOf(Volatile.Read(ref _state));

    /// <summary>More connections exist than the limit allows. A connection that is given back is then closed.</summary>
    internal bool IsOver =>
        Volatile.Read(ref _state) is var state && LimitOf(state) > 0 && TakenOf(state) > LimitOf(state);

    /// <summary>A pool with waiting clients was refused a moment ago.</summary>
    internal bool IsWanted(long now) => now < Volatile.Read(ref _wantedUntil);

    internal void Want(long until) => Volatile.Write(ref _wantedUntil, until);

    /// <summary>Changes the limit. Returns the number of connections taken.</summary>
    internal int SetLimit(int limit)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var changed = ((long)limit << 32) | (uint)TakenOf(state);
            if (Interlocked.CompareExchange(ref _state, changed, state) == state)
                return TakenOf(state);
        }
    }

    /// <param name="limit">The caller's own limit, instead of the common one.</param>
    internal bool TryTake(int? limit = null)
    {
        while (true)
        {
            var state = Volatile.Read(ref _state);
            var most = limit ?? LimitOf(state);
            if (most > 0 && TakenOf(state) >= most)
                return false;
            if (Interlocked.CompareExchange(ref _state, state + 1, state) == state)
                return true;
        }
    }

    internal void Give() => Interlocked.Decrement(ref _state);

    private static int LimitOf(long state) => (int)(state >> 32);

    private static int TakenOf(long state) => (int)state;
}
