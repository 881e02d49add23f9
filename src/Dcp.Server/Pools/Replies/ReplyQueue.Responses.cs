using System.Runtime.CompilerServices;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <content>
/// The server's responses, message by message.
/// </content>
internal sealed partial class ReplyQueue
{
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
                    FirstRequest == Request.Parse
                    && Oldest is { IsDuplicate: true, ClientStatement: { } clientStatement }
                )
                    OnDuplicateAccepted(clientStatement);
                return TryDequeue(Request.Parse);
            case BackendCode.BindComplete:
                return TryDequeue(Request.Bind);
            case BackendCode.CloseComplete:
                if (IsResynchronizing)
                    (NeedsResync, _syncsInCopy) = (false, 0);
                return TryDequeue(Request.Close);
            case BackendCode.NoData:
                return TryDequeue(Request.Describe);
            case BackendCode.RowDescription:
                return FirstRequest == Request.Query || TryDequeue(Request.Describe);
            case BackendCode.PortalSuspended:
                return TryDequeue(Request.Execute);
            case BackendCode.CommandComplete or BackendCode.EmptyQueryResponse:
                if (!NeedsResync && !_isInCopyIn)
                    _syncsInCopy = 0;
                _awaitsOnlyReady = true;
                return FirstRequest == Request.Query || TryDequeue(Request.Execute);
            case BackendCode.ParameterDescription:
                WasReplyInternal = Oldest.IsInternal;
                return FirstRequest == Request.Describe;
            case BackendCode.DataRow or BackendCode.CopyOutResponse or BackendCode.CopyData or BackendCode.CopyDone:
                WasReplyInternal = Oldest.IsInternal;
                return FirstRequest is Request.Query or Request.Execute;
            case BackendCode.FunctionCallResponse:
                _awaitsOnlyReady = true;
                return FirstRequest == Request.FunctionCall;
            case BackendCode.CopyInResponse or BackendCode.CopyBothResponse:
                if (FirstRequest is not (Request.Query or Request.Execute))
                    return false;
                BeginCopyIn();
                return true;
            case BackendCode.ErrorResponse:
                OnError();
                return true;
            case BackendCode.NoticeResponse:
                // The client has had the notices of its own Parse already.
                WasReplyInternal = Oldest is { Request: Request.Parse, IsInternal: true };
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
        if (FirstRequest is not (Request.Query or Request.Sync or Request.FunctionCall))
        {
            // The server has answered a Sync that the COPY was thought to have ignored.
            if (!NeedsResync || (_endPosition > _firstPosition && !IsResynchronizing))
                return false;
            NeedsResync = --_syncsInCopy > 0;
            Status = status;
            (_isSkippingUntilSync, HasUnsyncedBatch) = (false, IsResynchronizing);
            return true;
        }

        // A ReadyForQuery before any other reply belongs to something else. The next client would get the wrong
        // response.
        if (FirstRequest != Request.Sync && !_awaitsOnlyReady)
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

    private void BeginCopyIn()
    {
        // The client may have sent more messages before the server answered the COPY. A Sync among them is ignored, up
        // to the end of the data. Anything else makes the COPY fail, with an error.
        _isInCopyIn = true;
        var position = _firstPosition + 1;
        for (; position < _endPosition && _isInCopyIn; position++)
        {
            ref var request = ref ScanAt(position);
            if (request.Request == Request.CopyEnd)
                _isInCopyIn = false;
            if (request.Request != Request.Sync)
                continue;
            request.Request = Request.IgnoredSync;
            _syncsInCopy++;
            _ignoredSyncCount++;
        }

        _positions.ClearSyncBefore(position);
        while (ScanAt(_endPosition - 1).Request == Request.IgnoredSync)
        {
            ScanAt(--_endPosition) = default;
            _ignoredSyncCount--;
        }
    }

    private void OnError()
    {
        var first = FirstRequest;
        if (first is Request.Query or Request.FunctionCall or Request.None)
        {
            _isInCopyIn = false;
            _awaitsOnlyReady = first != Request.None;
            return;
        }

        if (_syncsInCopy > 0)
            NeedsResync = true;
        _isInCopyIn = false;
        var syncPosition = _firstPosition;
        while (syncPosition < _endPosition && ScanAt(syncPosition).Request is not Request.Sync)
            syncPosition++;
        for (var position = syncPosition - 1; position >= _firstPosition; position--)
            ScanAt(position).Undo(Statements);
        while (_firstPosition < syncPosition)
            Dequeue();
        _ignoredSyncCount = 0;
        _isSkippingUntilSync = _endPosition == _firstPosition;
    }

    /// <summary>
    /// Removes requests without a reply of their own, which have the highest values of <see cref="Request"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void SkipRequestsWithoutReply()
    {
        while (FirstRequest >= Request.CopyEnd)
        {
            if (FirstRequest == Request.IgnoredSync)
                _ignoredSyncCount--;
            Dequeue();
        }
    }

    private bool TryDequeue(Request expected)
    {
        if (FirstRequest != expected)
            return false;
        WasReplyInternal = Oldest.IsInternal;
        Dequeue();
        return true;
    }

    private void Dequeue()
    {
        Oldest = default;
        _awaitsOnlyReady = false;
        _firstPosition++;
    }
}
