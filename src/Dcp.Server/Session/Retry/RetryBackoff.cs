namespace Dcp.Server.Session;

/// <summary>The pause before a request that failed with 40001 runs again.</summary>
internal static class RetryBackoff
{
    private static readonly TimeSpan s_initialDelay = TimeSpan.FromMilliseconds(2);
    private static readonly TimeSpan s_maxDelay = TimeSpan.FromMilliseconds(50);

    /// <summary>
    /// Nothing runs again while the pool is overloaded. A retry keeps its server through the pause and the next run,
    /// while other clients give up waiting for one.
    /// </summary>
    internal static bool AreRetriesSuspended(ClientSession session) =>
        session.ServerPool.WithLock(static scheduler => scheduler.Overload.IsShedding);

    /// <summary>
    /// The pause doubles with each attempt, and differs between clients, so that those that collided do not collide
    /// again. It uses no random numbers, so that simulations can be repeated.
    /// </summary>
    internal static TimeSpan GetDelay(long clientId, int attempt)
    {
        var delay = s_initialDelay * (1 << Math.Min(attempt - 1, 10));
        if (delay > s_maxDelay)
            delay = s_maxDelay;
        var jitter = (uint)((clientId * 0x9E3779B9) + (attempt * 0x85EBCA6B)) / (double)uint.MaxValue;
        return delay * (0.5 + (jitter / 2));
    }
}
