using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Server.Targets;
using Dcp.Server.Telemetry;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// Resets a server and gives it the client's settings and signed identity, in the packet of the client's request. The
/// settings commit before that request begins, so neither its failure nor its ROLLBACK can undo them. The statements
/// have no Sync, so after an error the database skips the request too. It then runs on another server, which
/// <see cref="SessionSync"/> sets up. Created per client on first use.
/// </summary>
internal sealed class PrependedSync
{
    /// <summary>Longest reply to one of the statements, in bytes.</summary>
    private const int MaxReplyLength = 32 * 1024;

    [ThreadStatic]
    private static List<RestoreStep>? s_reusableSteps;

    private readonly ClientSession _session;

    /// <summary>The client's <see cref="ClientSession.ConsumedBytes"/> before the request.</summary>
    private long _requestPosition;
    private bool _isCanceled;

    /// <summary>The error of one of the statements, until ReadyForQuery confirms that it is the database's.</summary>
    private ErrorFields? _error;

    internal PrependedSync(ClientSession session)
    {
        _session = session;
        session.SetCancelCallback(() => _isCanceled = true);
    }

    /// <summary>The statements are written, and not all are answered.</summary>
    internal bool IsSent { get; private set; }

    /// <summary>Messages of the request have followed the statements. The rest waits for their responses.</summary>
    internal bool HasSentRequest => IsSent && _session.ConsumedBytes > _requestPosition;

    /// <summary>A statement has failed, so the database skips the requests behind it, up to some Sync.</summary>
    internal bool HasFailed => _error is not null;

    /// <summary>A prepended sync can do all that this server needs before the client's next request.</summary>
    internal static bool CanHandle(ClientSession session, ServerConnection server)
    {
        var (desired, current) = (session.Overrides, server.Overrides);
        return server.Dialect.CanPipelineReset
            && !server.Pool.Settings.RestoresLikePgBouncer
            && session.CanPrependSync
            && !session.Host.IsSuspended
            && IsFullySkippedOnError(session.PeekRequest())
            && (
                (server.Residue.Dirty & DirtyState.Objects) == 0
                || (server.SqlPrepared.Count == 0 && server.Channels.IsEmpty)
            )
            && SqlPrepareRestore.TryBeginLease(session, server)
            && (
                !server.Taints.HasUsedTempTables
                || desired[SettingNames.TempBuffers] == current[SettingNames.TempBuffers]
            )
            && !SessionSync.LacksCustomSettings(session, server)
            && !MayBeRejected(server.Pool, desired)
            && session.Channels.Matches(server.Channels)
            && (desired[SettingNames.SessionAuthorization] ?? current[SettingNames.SessionAuthorization]) is null;
    }

    /// <summary>Writes the statements, unless that has happened. The client's request has to follow at once.</summary>
    internal void Send(ServerConnection server, ClientRequest request)
    {
        if (IsSent)
            return;

        (IsSent, _requestPosition, _isCanceled, _error) = (true, _session.ConsumedBytes, false, null);
        var desired = _session.Overrides;
        var beginSql = OwnTransaction.GetBeginSql(server);
        var steps = s_reusableSteps ??= [];
        PlanSteps(server, request, steps);
        _session.Counters.SettingsRestores += desired.Matches(server.Overrides) ? 0 : 1;
        var causesParameterStatus = (server.Residue.Dirty & DirtyState.Settings) != 0;
        server.OnSettingsRestored(desired, steps);
        SignedIdentity.GetOrCreate(_session, server)?.AddSteps(server, steps);
        SettingsRestore.Adapt(server, steps);
        foreach (var (sql, name, _, _) in steps)
        {
            causesParameterStatus |= name is null
                ? sql == SettingsRestore.ResetAllSql
                : server.IsReported(name) || ParameterValues.IsRoleSetting(name);
        }

        // A function may have deallocated dcp's own statement, and another user may have replaced it. Nor may
        // pg_prepared_statements show it.
        var canCacheStatement =
            (server.Residue.Dirty & DirtyState.Settings) == 0
            && (request.Analysis.AllEffects & StateEffects.ReadsPreparedList) == 0
            && _session.Host.Settings.MaxPreparedStatements > 0;
        var needsBlock = !TryJoinRequest(server, request, steps) && !TrySendAlone(server, request, steps);
        if (needsBlock)
            SettingsRestore.WriteStep(server, Placement.Before, new(beginSql));

        foreach (var step in steps)
            SettingsRestore.WriteStep(server, Placement.Before, step, canCacheStatement);

        if (needsBlock)
            SettingsRestore.WriteStep(server, Placement.Before, new("COMMIT"));

        if (causesParameterStatus)
            server.HoldReports();

        // If the request undoes one of these values, the database reports no change. Only a tracker would notice.
        if (causesParameterStatus && _session.StateTracker is null)
            server.RecheckReports();
        server.Residue.OnReset();
        steps.Clear();
    }

    /// <summary>
    /// Drops the responses that have arrived. Accepted: the prepended sync is over, and the rest is for the client.
    /// NeedInput: more have to arrive. NeedServer: the prepended sync has failed, and the lease is over.
    /// </summary>
    internal RelayResult DrainResponses(ServerConnection server)
    {
        var connection = server.Connection!;
        MessageScanner scanner = new(MaxReplyLength);
        while (IsUnanswered(server) && scanner.TryReadComplete(connection.Input, out var length))
        {
            var code = (BackendCode)scanner.Type;
            var body = connection.Input.Slice(MessageScanner.HeaderSize, scanner.BodyLength);
            var kind = ReplyReader.Receive(server, code, body).Kind;
            if (kind == ReplyKind.Unexpected)
                server.Abort(CloseReason.UnexpectedResponse);
            else if (kind == ReplyKind.Final)
                connection.MarkBroken();
            else if (code == BackendCode.ErrorResponse && ErrorFields.TryParse(body, out _error))
                RequestReadyForQuery(server);
            else if (code == BackendCode.ReadyForQuery && _error is not null)
                return Fail(server, _error);
            connection.Consume(length);
        }

        if (IsUnanswered(server) && connection.Input.Length > MaxReplyLength)
            server.Abort(CloseReason.UnexpectedResponse);

        if (IsUnanswered(server) && connection.IsAlive)
            return RelayResult.NeedInput;

        // It is unknown whether a lost server has run the request.
        if (IsUnanswered(server))
            connection.Consume(connection.Input.Length);
        else
            _session.Lease.HasClientSettings = true;

        End();
        return RelayResult.Accepted;
    }

    internal void End() => (IsSent, _session.Lease.PrependedSync) = (false, null);

    /// <summary>
    /// After an error, the database skips all messages up to the next Sync. So the input must hold only one request,
    /// and must end with a message after which the database sends its responses.
    /// </summary>
    private static bool IsFullySkippedOnError(ClientRequest request) =>
        request is { EndsInput: true, Length: > 0 and <= RequestJournal.MaxLength }
        && (request.IsSingleStatement || request.IsSkippedAfterError());

    /// <summary>
    /// A server has rejected one of these values before. A failed prepended sync loses its server, whereas <see
    /// cref="SessionSync"/> can drop the value and continue.
    /// </summary>
    private static bool MayBeRejected(Pool pool, ParameterValues desired)
    {
        foreach (var (name, value) in pool.Refusals.Settings.Items)
        {
            if (desired.Has(name, value))
                return true;
        }

        return false;
    }

    /// <summary>
    /// A rollback undoes neither a seed nor a discard of sequences, so these can be part of the request's transaction.
    /// True if there are no other steps, and they have been put into a form that this request allows.
    /// </summary>
    private static bool TryJoinRequest(ServerConnection server, ClientRequest request, List<RestoreStep> steps)
    {
        if (!steps.TrueForAll(step => step is { Name: SettingNames.Seed } or { Sql: ServerReset.DiscardSequencesSql }))
            return false;

        // A BEGIN may choose its isolation level only before the first snapshot, which only a SET does not take.
        if (IsBegin(request) && steps is [{ Sql: null } seed])
        {
            steps[0] = seed.AsSet();
            return true;
        }

        // Where a pipeline is an implicit block, only a Sync would end it.
        return request.IsSingleStatement
            && request.Analysis.HasAny(SqlTraits.Dml)
            && (
                request.Shape != RequestShape.Query
                || ServerVersion.GetMajor(server.LoginParameters) < ServerVersion.ImplicitPipelineBlocks
            );
    }

    /// <summary>
    /// A lone discard before a lone BEGIN is a query of its own, which needs no block. If it fails, the BEGIN is not
    /// skipped, but does no harm on the server that is then closed.
    /// </summary>
    private static bool TrySendAlone(ServerConnection server, ClientRequest request, List<RestoreStep> steps)
    {
        if (steps is not [{ Sql: ServerReset.DiscardSequencesSql }] || !request.IsSingleStatement || !IsBegin(request))
            return false;

        server.Statements.InvalidateUnnamed();
        new OwnMessages(server, Placement.Before).Query(OwnTransaction.Wrap(server, ServerReset.DiscardSequencesSql));
        steps.Clear();
        return true;
    }

    private static bool IsBegin(ClientRequest request) =>
        request.Analysis is { IsPlain: true, Steps: [{ Kind: StepKind.Begin }] };

    private void PlanSteps(ServerConnection server, ClientRequest request, List<RestoreStep> steps)
    {
        var current = (server.Residue.Dirty & DirtyState.Objects) != 0 ? ParameterValues.Empty : server.Overrides;
        ServerReset.AddSteps(server.Residue.Dirty, steps, isPrepended: true);
        if ((server.Residue.Dirty & DirtyState.Sequences) != 0)
            server.Residue.OnSequencesDiscarded();

        var resetsAll = (server.Residue.Dirty & DirtyState.Settings) != 0;
        if (_session.StateTracker?.Seed is { } seed && RandomSeed.MayBeUsedBy(_session, request))
            steps.Add(seed.Restore());
        else if (resetsAll)
            steps.Add(new(null, SettingNames.Seed, ServerReset.GenerateSeed()));

        var mustRecheckRole = _session.RoleChosenAt > server.RoleVerifiedAt;
        var schema = server.Pool.Database.Schema.Effects;
        SettingsRestore.AddSteps(schema, current, _session.Overrides, steps, mustRecheckRole, resetsAll);
    }

    /// <summary>After an error, the database skips even a query until it gets a Sync.</summary>
    private static void RequestReadyForQuery(ServerConnection server)
    {
        server.Own.Sync();
        server.Connection!.Flush();
    }

    private bool IsUnanswered(ServerConnection server) => server.Replies.AwaitsPrepended || _error is not null;

    /// <summary>Gives the server up, and puts the request back into the input.</summary>
    private RelayResult Fail(ServerConnection server, ErrorFields error)
    {
        var request = _session.Lease.Journal.GetSent(_session, server).ToArray();
        var reason = CloseReason.SettingsRestoreFailed.WithDetail(error.Message);
        if ((request.Length == 0 && HasSentRequest) || !ServerSwitch.Try(_session, reason, Requeue))
        {
            _session.Lease.Fail(CloseReason.SettingsRestoreFailed, error);
            return RelayResult.SessionEnded;
        }

        // The cancel request was meant for the client's own request, which no server has begun.
        if (_isCanceled && error.SqlState == SqlState.QueryCanceled)
            RequestRejection.Reject(_session);

        return RelayResult.NeedServer;

        void Requeue()
        {
            _session.Retry?.StopRecording();
            ResendRule.Requeue(_session, request, ResendRule.Decide(_session, Attempt.NotStarted));
        }
    }
}
