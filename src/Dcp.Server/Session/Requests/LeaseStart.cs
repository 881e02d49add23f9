using System.Runtime.CompilerServices;
using Dcp.Server.Pools;
using Dcp.Server.Telemetry;

namespace Dcp.Server.Session;

/// <summary>
/// The step of the <see cref="ClientLoop"/> in which a client gets a server, and finds out which state that lacks.
/// </summary>
internal static class LeaseStart
{
    internal static NextAction Link(ClientSession session, ServerConnection server)
    {
        var next = Begin(session, server);
        CountAssignment(session, session.Reactor.Now);
        return next;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static void CountAssignment(ClientSession session, long assignedAt)
    {
        var counters = session.Counters;
        counters.ServerAssignments++;
        var waitTime = assignedAt - session.Waiter.WaitingSince;
        if (waitTime != 0)
            session.Lease.CountWait(waitTime);
        counters.Latencies.Record(LatencyKind.Wait, waitTime);
    }

    /// <summary>As <see cref="Link"/>, but counts nothing, because the lease may still be taken back.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal static NextAction Begin(ClientSession session, ServerConnection server)
    {
        session.BecomeActive(server);
        session.BeginActivity(Activity.None);
        session.Lease.OnRented();
        if (session.Lease.RoleDefaults != server.RoleDefaults)
            KeptDefaults.BeginLease(session, server);
        if (session.StateTracker is { } tracker)
            tracker.BeginLease(server);
        else
            server.Residue.DisownSequences();

        if (!ReferenceEquals(session.Reported, server.Reported))
            ReportedParameters.CompareWithServer(session, server);

        if (KeptDefaults.NeedsReading(session, server))
            return NextAction.SyncSession;

        session.Lease.HasClientSettings = session.Migration is null && SessionSync.TryShareState(session, server);
        if (!session.Lease.HasClientSettings)
        {
            if (!PrependedSync.CanHandle(session, server))
                return NextAction.SyncSession;

            session.Lease.SchedulePrependedSync();
        }

        if (session.Subscription is not null)
            NotificationRelay.Attach(session, server);
        return NextAction.Continue;
    }
}
