using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Turns a <see cref="CancelCall"/> into a cancel request. In a full pool, the call would wait for the very queries
/// that it should cancel. If the target has a server and another one is free, the database runs the call itself,
/// unless the two could be on different hosts.
/// </summary>
internal static class LocalCancel
{
    private const int BoolTypeOid = 16;

    internal static async ValueTask<StepOutcome> RunAsync(ClientSession session)
    {
        var request = session.PeekRequest();
        if (
            (request.Shape != RequestShape.Query && session.TrackedStatements is null)
            || CancelCall.Parse(request) is not { } call
            || session.Host.CancelKeys.Find(call.ProcessId) is not { } target
            || !IsAllowed(session, target)
            || CanRunOnDatabase(session.Pool!, target)
        )
            return StepOutcome.NotHandled;

        session.OnRequest();
        session.BeginActivity(Activity.Query);
        if (!await CancelRequest.CancelAsync(session.Host, target))
            return StepOutcome.NotHandled;
        Respond(session, call.ResultFormat);
        return StepOutcome.Answered;
    }

    private static bool CanRunOnDatabase(Pool pool, ClientSession target) =>
        target.Lease.Server is { } server
        && server.Pool == pool
        && pool.HasFreeServer()
        && pool.CountServers(other => other.TargetState != server.TargetState) == 0;

    /// <summary>PostgreSQL lets a role cancel the sessions of its own login, if it may call the function.</summary>
    private static bool IsAllowed(ClientSession session, ClientSession target) =>
        target != session
        && session.Pool is { } pool
        && target.Pool == pool
        && target.UserName == session.UserName
        && !session.Overrides.HasRoleSetting
        && pool.Database.Schema.CancelRights.Includes(pool.User.Name)
        && pool.Snapshot()
            .Servers.Where(server => server is { Kind: ServerKind.Shared, State: not ServerState.New })
            .ToList()
            is [_, ..] servers
        && !servers.Exists(server => server.ConnectQueryParameters.HasRoleSetting);

    private static void Respond(ClientSession session, short format)
    {
        var (request, client, unsentBefore) = (
            session.PeekRequest(),
            session.Connection,
            session.Connection.UnsentBytes
        );
        LocalResponder.WriteLeadingReplies(session, request, returnsRows: true);
        if (request.Shape == RequestShape.Query || request.HasDescribe)
            BackendMessages.WriteRowDescription(
                client,
                new FieldDescription("pg_cancel_backend", BoolTypeOid, 1, Format: format)
            );
        BackendMessages.WriteDataRow(client, format == 0 ? "t" : "\u0001");
        BackendMessages.WriteCommandComplete(client, "SELECT 1");
        LocalResponder.CompleteResponse(session, request, unsentBefore);
    }
}
