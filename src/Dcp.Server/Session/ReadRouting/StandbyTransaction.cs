using System.Text;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A client's transaction on a standby, and the next request. As long as the transaction has read nothing, it can
/// begin again on the primary without a difference for the client. On the client's reactor.
/// </summary>
internal sealed class StandbyTransaction(ClientSession session)
{
    /// <summary>Limit of the SET LOCAL statements that are kept for a move, in bytes.</summary>
    private const int MaxSetLocalLength = 4096;

    /// <summary>The transaction before the next request, and after it.</summary>
    private State _beforeRequest;
    private State _afterRequest;

    /// <summary>The value of <see cref="Lease.RequestNumber"/> for that request.</summary>
    private int _requestNumber;
    private TransactionStatus _status;

    /// <summary>The client's parameters when the transaction had changed none.</summary>
    private ParameterValues? _initialParameters;
    private int _statementCount;
    private bool _startsWithTransactionEnd;
    private bool _hasEnded;

    /// <summary>The request takes a new snapshot, which has to have the latest commits.</summary>
    internal bool TakesSnapshot { get; private set; }

    /// <summary>A standby may run the request with another result than the primary.</summary>
    internal bool NeedsPrimary { get; private set; }

    /// <summary>Each statement of the transaction takes a snapshot of its own.</summary>
    internal bool IsReadCommitted =>
        !(_afterRequest.Start.IsRepeatableRead ?? session.ReadRouter!.Settings.IsRepeatableRead);

    /// <summary>The request can run on the primary instead, after <see cref="TransactionToRestart"/>.</summary>
    internal bool CanFallBack =>
        !session.RetainsServer
        && (_status == TransactionStatus.Idle || (CanRestart && _initialParameters!.Matches(session.Parameters)));

    private bool CanRestart =>
        _startsWithTransactionEnd
            ? !_beforeRequest.LeavesState
            : !_beforeRequest.IsTiedToHost && _status != TransactionStatus.Failed;

    /// <summary>
    /// The transaction to begin again on another server; null if the request is outside of one.
    /// </summary>
    internal MovedTransaction? TransactionToRestart =>
        _status == TransactionStatus.Idle
            ? null
            : new MovedTransaction(
                _beforeRequest.Start.BeginSql + (_startsWithTransactionEnd ? "" : _beforeRequest.SetLocalSql),
                _status
            );

    /// <summary>Records a single statement outside of a transaction block that is known to only read.</summary>
    internal void OnSingleRead()
    {
        (_beforeRequest, _afterRequest, _status) = (default, default, TransactionStatus.Idle);
        (TakesSnapshot, NeedsPrimary) = (true, false);
    }

    /// <summary>Records a transaction that moves here from the primary, with its modes.</summary>
    internal void Adopt(TransactionStart start) =>
        (_beforeRequest, _requestNumber, _initialParameters) = (
            new State { Start = start },
            session.Lease.RequestNumber,
            session.Parameters
        );

    /// <summary>Reads the next request, up to its Sync. It may be seen several times before it is sent.</summary>
    internal void Inspect(ClientRequest request, TransactionStatus status)
    {
        if (status == TransactionStatus.Idle)
            _beforeRequest = default;
        else if (_requestNumber != session.Lease.RequestNumber)
            _beforeRequest = _afterRequest;
        if (_beforeRequest is { IsTiedToHost: false, SetLocalSql: null })
            _initialParameters = session.Parameters;
        _afterRequest = _beforeRequest;
        (_requestNumber, _status, _statementCount) = (session.Lease.RequestNumber, status, 0);
        TakesSnapshot = NeedsPrimary = _startsWithTransactionEnd = _hasEnded = false;
        if (!TryInspectRequest(request))
            OnUnknownSql();
        TakesSnapshot &= status != TransactionStatus.Failed;
    }

    /// <summary>False if the rest of the request has not arrived.</summary>
    private bool TryInspectRequest(ClientRequest request)
    {
        var statement = request.Statements;
        while (statement.Read())
            InspectSql(statement.Sql, isExecuted: statement.Type != FrontendCode.Parse);
        if (statement.HasEnded)
            return true;

        // A text that is too long to arrive whole is not proven to read.
        NeedsPrimary |=
            request.Shape == RequestShape.Partial && StatementHeader.NeedsBody((byte)request.FirstMessageType);
        return false;
    }

    /// <param name="sql">Empty if the text is unknown.</param>
    /// <param name="isExecuted">False if it is only prepared.</param>
    private void InspectSql(ReadOnlySpan<byte> sql, bool isExecuted)
    {
        // After the end of a read-only transaction, anything may follow.
        NeedsPrimary |= _hasEnded;
        _statementCount += isExecuted ? 1 : 0;
        if (sql.IsEmpty)
        {
            OnUnknownSql();
            return;
        }

        var analysis = session.PeekRequest().Analyze(sql);
        var isHinted = session.ReadRouter!.Settings.WantsStandby == true;
        NeedsPrimary |= analysis.NeedsPrimary(includeHostDependent: !isHinted);
        if (!ReadRoutingScan.IsSelect(sql) && TryInspectControl(sql, analysis, isExecuted))
            return;
        var isOrdinary = analysis.HasAny(SqlTraits.Ordinary);
        foreach (var step in analysis.Steps)
            NeedsPrimary |= step.Kind == StepKind.End && !isOrdinary;

        // SAVEPOINT, FETCH and SHOW take no snapshot.
        var takesSnapshot = !isOrdinary || analysis.HasAny(SqlTraits.Dml | SqlTraits.Query);
        // Preparing a statement only takes the snapshot that REPEATABLE READ keeps.
        TakesSnapshot |= takesSnapshot && (IsReadCommitted ? isExecuted : !_afterRequest.HasSnapshot);
        _afterRequest.HasSnapshot |= analysis.HasAny(SqlTraits.Query);
        _afterRequest.IsTiedToHost |= isExecuted;
        _afterRequest.LeavesState |= isExecuted && (analysis.AllEffects & ~StateEffects.Transient) != 0;
    }

    /// <summary>False unless the text only begins or ends the transaction, or sets something until its end.</summary>
    private bool TryInspectControl(ReadOnlySpan<byte> sql, in SqlAnalysis analysis, bool isExecuted)
    {
        if (TransactionStart.IsTransactionEnd(sql) && analysis.Steps is [{ Kind: StepKind.End }, ..])
        {
            _startsWithTransactionEnd |= isExecuted && _statementCount == 1;
            _hasEnded |= isExecuted;
            // AND CHAIN begins another one.
            _afterRequest.HasSnapshot &= !isExecuted;
            return analysis.HasAny(SqlTraits.Ordinary);
        }

        if ((TransactionStart.Parse(sql) ?? TransactionStart.ParseSet(sql)) is { } modes)
        {
            NeedsPrimary |= modes.IsSerializable || modes.IsReadOnly == false;
            _afterRequest.Start = isExecuted ? _afterRequest.Start.With(modes) : _afterRequest.Start;
            return true;
        }

        if (analysis.AllEffects != StateEffects.None || !TransactionStart.IsLocalSet(sql, out var statement))
            return false;
        if (
            !Ascii.IsValid(statement)
            || statement.Length + (_afterRequest.SetLocalSql?.Length ?? 0) > MaxSetLocalLength
        )
            return false;
        if (isExecuted)
            _afterRequest.SetLocalSql = $"{_afterRequest.SetLocalSql};{Encoding.ASCII.GetString(statement)}\n";
        return true;
    }

    private void OnUnknownSql()
    {
        TakesSnapshot |= IsReadCommitted || !_afterRequest.HasSnapshot;
        _afterRequest.IsTiedToHost = true;
        _afterRequest.LeavesState |= _status != TransactionStatus.Failed;
    }

    /// <param name="SetLocalSql">Its SET LOCAL statements, each after a semicolon; null if there are none.</param>
    /// <param name="IsTiedToHost">It has done something that cannot be repeated on another host.</param>
    /// <param name="LeavesState">It has done something that its COMMIT keeps.</param>
    private record struct State(
        TransactionStart Start,
        string? SetLocalSql,
        bool IsTiedToHost,
        bool HasSnapshot,
        bool LeavesState
    );
}
