using System.Runtime.CompilerServices;
using Dcp.Server.Pools;

namespace Dcp.Server.Session;

/// <summary>
/// The clients that use advisory locks on a shared server. A client that holds a lock keeps its server, and so does one
/// that waits for the lock. Enough of them fill a pool, and then the client that would free the lock gets no server.
/// The wait timeout error explains this to clients. Any thread.
/// </summary>
internal static class AdvisoryLocks
{
    private static readonly ConditionalWeakTable<ClientSession, SessionStateTracker> s_trackersBySession = [];

    /// <summary>Adds a client that has run a text with the name of an advisory lock function.</summary>
    internal static void Add(ClientSession session, SessionStateTracker tracker) =>
        s_trackersBySession.AddOrUpdate(session, tracker);

    /// <summary>Removes a client that has given back its server.</summary>
    internal static void Remove(ClientSession session) => s_trackersBySession.Remove(session);

    /// <summary>
    /// Explains why a pool has no free server, for a client whose waiting time has ended. Null if locks are not the
    /// reason.
    /// </summary>
    internal static string? DescribeContention(Pool pool)
    {
        var (holderCount, waiterCount) = (0, 0);
        foreach (var (session, tracker) in s_trackersBySession)
        {
            if (!ReferenceEquals(session.Pool, pool) || session.Lease.Server is null)
                continue;
            if (tracker.WaitsForLock)
                waiterCount++;
            else
                holderCount++;
        }

        return waiterCount == 0
            ? null
            : $"Of the pool's {pool.Snapshot().InUseCount} active server connections, advisory lock holders occupy "
                + $"{holderCount} and clients waiting for a lock occupy {waiterCount}.";
    }
}
