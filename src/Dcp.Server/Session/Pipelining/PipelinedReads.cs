using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Chooses the requests of a <see cref="ReadPipeline"/>. For a follower, the comparison with the server only predicts
/// what its lease will find: a wrong yes wastes a read, and changes no result.
/// </summary>
internal static class PipelinedReads
{
    /// <summary>Limit of one request, and of the followers before a packet's last one, in bytes.</summary>
    internal const int MaxLength = 16 * 1024;

    /// <summary>The planned request ends its lease, and its server's pool allows followers.</summary>
    internal static bool CanLead(ClientSession session, ServerConnection server, ClientRequest request) =>
        IsPlainRead(request)
        && session.Pool!.Settings is { PipelinesReads: true, RetriesUnstarted: true, CancelsAbandoned: not false }
        && session.Lease.Phase != LeasePhase.Answered
        && server is { CloseReason: null, PendingCancelCount: 0, HasNewReports: false, Channels.IsEmpty: true }
        && server is { Dialect.CanPipelineReads: true, Replies.IsInSync: true }
        && server.Pool is { CanRetry: false, AlwaysRunsResetQuery: false, ResetsBetweenClients: false }
        && !server.Pool.Database.SignsIdentity
        && (server.InRecovery == true || FollowerGuard.IsReliableOn(server))
        && IsEligible(session, server, request);

    /// <summary>The waiting client's lease would probably send just its request, after the leader's.</summary>
    internal static bool CanFollow(ClientSession session, ClientSession leader, ServerConnection server)
    {
        if (session.Waiter.IsInLogin || session.Waiter.FollowedAt == session.ConsumedBytes)
            return false;

        var request = session.PeekRequest();
        return IsPlainRead(request)
            && session.UserName == leader.UserName
            && (ReferenceEquals(session.Overrides, server.Overrides) || session.Overrides.Matches(server.Overrides))
            && ReferenceEquals(session.SqlPrepared, server.SqlPrepared)
            && session.RoleChosenAt <= server.RoleVerifiedAt
            && !SessionSync.LacksCustomSettings(session, server)
            && !KeptDefaults.NeedsReading(session, server)
            && !(session.ReadRouter is { IsOnStandby: true } router && router.RequiresGuard(server))
            && IsWaitingFor(session, server)
            && IsEligible(session, server, request);
    }

    /// <summary>The conditions that a follower's lease would not check, because the pool usually has.</summary>
    internal static bool StillFits(ClientSession session, ServerConnection server) =>
        IsWaitingFor(session, server) && session.CanPipeline && CanBind(session, server, session.PeekRequest());

    /// <summary>
    /// One read that needs no query of dcp behind it. So it uses no view, policy or user's function, after which the
    /// <see cref="ChangeCheck"/> would have to ask.
    /// </summary>
    internal static bool IsPlainRead(ClientRequest request) =>
        request.Analysis is { Traits: QuickScan.ReadTraits, AllEffects: StateEffects.None, Details: null }
        && request.IsSingleStatement;

    private static bool IsWaitingFor(ClientSession session, ServerConnection server) =>
        session is { IsStopped: false, PlannedDisconnect: null, Connection.IsAlive: true }
        && (session.Waiter.Tolerations?.GetFit(server) ?? Fit.Exact) == Fit.Exact;

    /// <summary>A row lock counts as a write, and a view of the statistics could show the guard.</summary>
    private static bool IsEligible(ClientSession session, ServerConnection server, ClientRequest request) =>
        request is { EndsInput: true, Length: <= MaxLength }
        && session is { CanPipeline: true, Connection.IsCongested: false, TrackedStatements: not null }
        && session.StateTracker is { Seed: null, PendingEffects: StateEffects.None }
        && session.StartupDefaults is not { HasPendingReset: true }
        && CanBind(session, server, request)
        && (request.Shape == RequestShape.Query ? request.FirstBody is [.., 0] : request.RowLimit == 0)
        && !PrimaryKeywordScanner.MayContainKeyword(request.Sql);

    private static bool CanBind(ClientSession session, ServerConnection server, ClientRequest request) =>
        request.FirstMessageType != FrontendCode.Bind
        || session.TrackedStatements?.CanBindDirectly(server, request.StatementName) == true;
}
