using System.Runtime.CompilerServices;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <content>
/// The server's answers, message by message.
/// </content>
internal sealed partial class ReplyQueue
{
    /// <summary>
    /// Handles a reply. False if it matches no request: the connection is out of step. ReadyForQuery goes to
    /// <see cref="Ready"/>.
    /// </summary>
    internal bool Received(BackendCode code)
    {
        DropUnanswered();
        WasHidden = false;
        switch (code)
        {
            case BackendCode.ParseComplete:
                if (First == Request.Parse && Oldest is { IsDuplicate: true, Named: { } named })
                    Unexpected(named);
                return Pop(Request.Parse);
            case BackendCode.BindComplete:
                return Pop(Request.Bind);
            case BackendCode.CloseComplete:
                if (IsResynchronizing)
                    (Doubtful, _syncsInCopy) = (false, 0);
                return Pop(Request.Close);
            case BackendCode.NoData:
                return Pop(Request.Describe);
            case BackendCode.RowDescription:
                return First == Request.Query || Pop(Request.Describe);
            case BackendCode.PortalSuspended:
                return Pop(Request.Execute);
            case BackendCode.CommandComplete or BackendCode.EmptyQueryResponse:
                if (!Doubtful && !_copyingIn)
                    _syncsInCopy = 0;
                _isAnswered = true;
                return First == Request.Query || Pop(Request.Execute);
            case BackendCode.ParameterDescription:
                WasHidden = Oldest.IsHidden;
                return First == Request.Describe;
            case BackendCode.DataRow or BackendCode.CopyOutResponse or BackendCode.CopyData or BackendCode.CopyDone:
                WasHidden = Oldest.IsHidden;
                return First is Request.Query or Request.Execute;
            case BackendCode.FunctionCallResponse:
                _isAnswered = true;
                return First == Request.FunctionCall;
            case BackendCode.CopyInResponse or BackendCode.CopyBothResponse:
                if (First is not (Request.Query or Request.Execute))
                    return false;
                BeginCopyIn();
                return true;
            case BackendCode.ErrorResponse:
                Failed();
                return true;
            case BackendCode.NoticeResponse:
                // The client has had the notices of its own Parse already.
                WasHidden = Oldest is { Request: Request.Parse, IsHidden: true };
                return true;
            case BackendCode.ParameterStatus or BackendCode.NotificationResponse:
                return true;
            default:
                return false;
        }
    }

    /// <summary>Handles ReadyForQuery. False if no request expects it.</summary>
    internal bool Ready(TransactionStatus status)
    {
        DropUnanswered();
        WasHidden = false;
        if (First is not (Request.Query or Request.Sync or Request.FunctionCall))
        {
            // The server has answered a Sync that the COPY was thought to have ignored.
            if (!Doubtful || (_end > _first && !IsResynchronizing))
                return false;
            Doubtful = --_syncsInCopy > 0;
            Status = status;
            (_skipping, Unsynced) = (false, IsResynchronizing);
            return true;
        }

        // A ReadyForQuery before any other reply belongs to something else. The next client would get the wrong answer.
        if (First != Request.Sync && !_isAnswered)
            return false;
        WasHidden = Oldest.IsHidden;
        // A query ends a batch, as Sync does.
        Drop();
        DropUnanswered();
        _copyingIn = IsResynchronizing = false;
        Status = status;
        Unsynced = _marks.LastOfBatch >= _first;
        return true;
    }

    /// <summary>Removes the oldest request if dcp has to answer it. Its reply is due now.</summary>
    internal bool TryTakeMade(out BackendCode reply)
    {
        reply = default;
        DropUnanswered();
        if (!Oldest.IsMade)
            return false;
        reply = Oldest.Reply;
        Drop();
        return true;
    }

    private void BeginCopyIn()
    {
        // The client may have sent more messages before the server answered the COPY. A Sync among them is ignored, up
        // to the end of the data. Anything else makes the COPY fail, with an error.
        _copyingIn = true;
        var place = _first + 1;
        for (; place < _end && _copyingIn; place++)
        {
            ref var request = ref At(place);
            if (request.Request == Request.CopyEnd)
                _copyingIn = false;
            if (request.Request != Request.Sync)
                continue;
            request.Request = Request.IgnoredSync;
            _syncsInCopy++;
            _ignored++;
        }

        _marks.ForgetSyncBefore(place);
        while (At(_end - 1).Request == Request.IgnoredSync)
        {
            At(--_end) = default;
            _ignored--;
        }
    }

    private void Failed()
    {
        var first = First;
        if (first is Request.Query or Request.FunctionCall or Request.None)
        {
            _copyingIn = false;
            _isAnswered = first != Request.None;
            return;
        }

        if (_syncsInCopy > 0)
            Doubtful = true;
        _copyingIn = false;
        var sync = _first;
        while (sync < _end && At(sync).Request is not Request.Sync)
            sync++;
        for (var place = sync - 1; place >= _first; place--)
            At(place).Undo(Statements);
        while (_first < sync)
            Drop();
        _ignored = 0;
        _skipping = _end == _first;
    }

    /// <summary>
    /// Removes requests without a reply of their own, which are the last ones in <see cref="Request"/>.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private void DropUnanswered()
    {
        while (First >= Request.CopyEnd)
        {
            if (First == Request.IgnoredSync)
                _ignored--;
            Drop();
        }
    }

    private bool Pop(Request expected)
    {
        if (First != expected)
            return false;
        WasHidden = Oldest.IsHidden;
        Drop();
        return true;
    }

    private void Drop()
    {
        Oldest = default;
        _isAnswered = false;
        _first++;
    }
}
