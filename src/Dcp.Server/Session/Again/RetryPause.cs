namespace Dcp.Server.Session;

/// <summary>The pause before a request that failed with 40001 runs again.</summary>
internal static class RetryPause
{
    private static readonly TimeSpan s_first = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_longest = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Nothing runs again while the pool is overloaded. A retry keeps its server through the pause and the next run,
    /// while other clients give up waiting for one.
    /// </summary>
    internal static bool IsSuspended(ClientSession session) =>
        session.ServerPool.UnderLock(static state => state.Overload.IsAcute);

    /// <summary>
    /// The pause doubles with each attempt, and differs between clients, so that those that collided do not collide
    /// again. It uses no random numbers, so that simulations can be repeated.
    /// </summary>
    internal static TimeSpan Of(long client, int tries)
    {
        var whole = s_first * (1 << Math.Min(tries - 1, 10));
        if (whole > s_longest)
            whole = s_longest;
        var part = (uint)((client * 0x9E3779B9) + (tries * 0x85EBCA6B)) / (double)uint.MaxValue;
        return whole * (0.5 + (part / 2));
    }
}
