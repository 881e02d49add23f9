using System.Runtime.CompilerServices;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <content>The server's responses, message by message.</content>
internal sealed partial class ReplyQueue
{
    /// <summary>Some versions of CockroachDB report a changed result only at the Execute of this statement.</summary>
    internal Statement? LastBoundStatement { get; private set; }

    /// <summary>
    /// Handles a reply. False if it matches no request: the connection is out of step. ReadyForQuery goes to
    /// <see cref="OnReadyForQuery"/>.
    /// </summary>
    internal bool OnResponse(BackendCode code)
    {
        SkipRequestsWithoutReply();
        WasReplyInternal = false;
        switch (code)
        {
            case BackendCode.ParseComplete:
                if (
                    OldestKind == RequestKind.Parse
                    && Oldest is { IsDuplicate: true, ClientStatement: { } clientStatement }
                )
                    OnDuplicateAccepted(clientStatement);
                return TryDequeue(RequestKind.Parse);
            case BackendCode.BindComplete:
                LastBoundStatement = Oldest.Statement;
                return TryDequeue(RequestKind.Bind);
            case BackendCode.CloseComplete:
                if (IsResynchronizing)
                    (NeedsResync, _syncsInCopyCount) = (false, 0);
                return TryDequeue(RequestKind.Close);
            case BackendCode.NoData:
                return TryDequeue(RequestKind.Describe);
            case BackendCode.RowDescription:
                return OldestKind == RequestKind.Query || TryDequeue(RequestKind.Describe);
            case BackendCode.PortalSuspended:
                return TryDequeue(RequestKind.Execute);
            case BackendCode.CommandComplete or BackendCode.EmptyQueryResponse:
                if (!NeedsResync && !_isInCopyIn)
                    _syncsInCopyCount = 0;
                _awaitsOnlyReadyForQuery = true;
                return OldestKind == RequestKind.Query || TryDequeue(RequestKind.Execute);
            case BackendCode.ParameterDescription:
                WasReplyInternal = Oldest.IsInternal;
                return OldestKind == RequestKind.Describe;
            case BackendCode.DataRow or BackendCode.CopyOutResponse or BackendCode.CopyData or BackendCode.CopyDone:
                WasReplyInternal = Oldest.IsInternal;
                return OldestKind is RequestKind.Query or RequestKind.Execute;
            case BackendCode.FunctionCallResponse:
                _awaitsOnlyReadyForQuery = true;
                return OldestKind == RequestKind.FunctionCall;
            case BackendCode.CopyInResponse or BackendCode.CopyBothResponse:
                if (OldestKind is not (RequestKind.Query or RequestKind.Execute))
                    return false;
                BeginCopyIn();
                return true;
            case BackendCode.ErrorResponse:
                OnDescribed = null;
                OnError();
                return true;
            case BackendCode.NoticeResponse:
                // The client has had the notices of its own Parse already.
                WasReplyInternal = Oldest is { Kind: RequestKind.Parse, IsInternal: true };
                return true;
            case BackendCode.ParameterStatus or BackendCode.NotificationResponse:
                return true;
            default:
                return false;
        }
    }

    /// <summary>Handles ReadyForQuery. False if no request expects it.</summary>
    internal bool OnReadyForQuery(TransactionStatus status)
    {
        SkipRequestsWithoutReply();
        WasReplyInternal = false;
        if (OldestKind is not (RequestKind.Query or RequestKind.Sync or RequestKind.FunctionCall))
        {
            // The server has answered a Sync that the COPY was thought to have ignored.
            if (!NeedsResync || (_endPosition > _firstPosition && !IsResynchronizing))
                return false;
            NeedsResync = --_syncsInCopyCount > 0;
            Status = status;
            (_isSkippingUntilSync, HasUnsyncedBatch) = (false, IsResynchronizing);
            return true;
        }

        // A ReadyForQuery before the request's other replies means the connection is out of step. The next client would
        // get the wrong response.
        if (OldestKind != RequestKind.Sync && !_awaitsOnlyReadyForQuery)
            return false;
        WasReplyInternal = Oldest.IsInternal;
        // A query ends a batch, as Sync does.
        Dequeue();
        SkipRequestsWithoutReply();
        _isInCopyIn = IsResynchronizing = false;
        Status = status;
        HasUnsyncedBatch = _positions.LastBatchMessageOrSync >= _firstPosition;
        return true;
    }

    /// <summary>Removes the oldest request if dcp has to answer it. Its reply is due now.</summary>
    internal bool TryDequeueSynthetic(out BackendCode reply)
    {
        reply = default;
        SkipRequestsWithoutReply();
        if (!Oldest.IsSynthetic)
            return false;
        reply = Oldest.SyntheticReply;
        Dequeue();
        return true;
    }

    internal void DropSyntheticReplies()
    {
        while (TryDequeueSynthetic(out _)) { }
    }

    /// <summary>Undoes the oldest batch's effects on prepared statements, as it will never be answered.</summary>
    internal void OnBatchLost() => OnError();

    private void BeginCopyIn()
    {
        // The client may have sent more messages before the server answered the COPY. A Sync among them is ignored, up
        // to the end of the data. Anything else makes the COPY fail, with an error.
        _isInCopyIn = true;
        var position = _firstPosition + 1;
        for (; position < _endPosition && _isInCopyIn; position++)
        {
            ref var request = ref ScanAt(position);
            if (request.Kind == RequestKind.CopyEnd)
                _isInCopyIn = false;
            if (request.Kind != RequestKind.Sync)
                continue;
            request.Kind = RequestKind.IgnoredSync;
            _syncsInCopyCount++;
            _ignoredSyncCount++;
        }

        _positions.ClearSyncBefore(position);
        while (ScanAt(_endPosition - 1).Kind == RequestKind.IgnoredSync)
        {
            ScanAt(--_endPosition) = default;
            _ignoredSyncCount--;
        }
    }

    private void OnError()
    {
        var oldestKind = OldestKind;
        if (oldestKind is RequestKind.Query or RequestKind.FunctionCall or RequestKind.None)
        {
            _isInCopyIn = false;
            _awaitsOnlyReadyForQuery = oldestKind != RequestKind.None;
            return;
        }

        if (_syncsInCopyCount > 0)
            NeedsResync = true;
        _isInCopyIn = false;
        var syncPosition = _firstPosition;
        while (syncPosition < _endPosition && ScanAt(syncPosition).Kind is not RequestKind.Sync)
            syncPosition++;
        for (var position = syncPosition - 1; position >= _firstPosition; position--)
            ScanAt(position).Undo(Statements);
        while (_firstPosition < syncPosition)
            Dequeue();
        _ignoredSyncCount = 0;
        _isSkippingUntilSync = _endPosition == _firstPosition;
    }

    /// <summary>
    /// Removes requests without a reply of their own, which have the highest values of <see cref="RequestKind"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void SkipRequestsWithoutReply()
    {
        while (OldestKind >= RequestKind.CopyEnd)
        {
            if (OldestKind == RequestKind.IgnoredSync)
                _ignoredSyncCount--;
            Dequeue();
        }
    }

    private bool TryDequeue(RequestKind expected)
    {
        if (OldestKind != expected)
            return false;
        WasReplyInternal = Oldest.IsInternal;
        Dequeue();
        return true;
    }

    private void Dequeue()
    {
        Oldest = default;
        _awaitsOnlyReadyForQuery = false;
        _firstPosition++;
    }
}
