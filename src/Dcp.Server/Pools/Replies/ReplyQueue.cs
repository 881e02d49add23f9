using System.Diagnostics;
using System.Runtime.CompilerServices;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The kinds of requests that a server owes a reply for.</summary>
internal enum Request : byte
{
    None = 0,
    Query = (byte)'Q',
    FunctionCall = (byte)'F',
    Parse = (byte)'P',
    Bind = (byte)'B',
    Describe = (byte)'D',
    Execute = (byte)'E',
    Close = (byte)'C',
    Sync = (byte)'S',

    /// <summary>
    /// CopyDone or CopyFail. It has no reply. It marks the end of a COPY's data, from which on the server handles Sync
    /// again.
    /// </summary>
    CopyEnd = (byte)'c',

    /// <summary>A Sync during a COPY, which the server ignores. It has no reply.</summary>
    IgnoredSync = byte.MaxValue,
}

/// <summary>
/// The requests that a server has not answered yet, in order. They show whether the server is *in sync*: it owes
/// nothing and is outside a transaction. Only then may it serve another client. The rules are those of "Message Flow"
/// in PostgreSQL's protocol documentation. After a reply that matches no request, the connection must be closed.
/// </summary>
internal sealed partial class ReplyQueue
{
    /// <summary>Unused places are empty, so their request is <see cref="Request.None"/>.</summary>
    private PendingRequest[] _ring = new PendingRequest[8];

    /// <summary>
    /// The number of the oldest place. Places are numbered for the whole life of the connection, and stored in the ring
    /// modulo its length. <see cref="PendingMarks"/> has the last place of each kind of request: if it is not before
    /// this one, the request is unanswered.
    /// </summary>
    private long _first;
    private long _end;
    private bool _skipping;
    private bool _copyingIn;
    private int _syncsInCopy;

    /// <summary>The number of places with an <see cref="Request.IgnoredSync"/>.</summary>
    private int _ignored;

    /// <summary>The oldest request is a query or a function call for which only ReadyForQuery is missing.</summary>
    private bool _isAnswered;

    /// <summary>The transaction status of the last ReadyForQuery.</summary>
    internal TransactionStatus Status { get; private set; } = TransactionStatus.Idle;

    /// <summary>The present batch of the extended protocol has no Sync yet.</summary>
    internal bool Unsynced { get; private set; }

    /// <summary>
    /// The number of ReadyForQuery messages to expect is uncertain, because a Sync was sent into a COPY that then
    /// failed. No other client may use the connection before <see cref="Resynchronize"/>.
    /// </summary>
    internal bool Doubtful { get; private set; }

    /// <summary>The requests of <see cref="Resynchronize"/> are not answered yet.</summary>
    internal bool IsResynchronizing { get; private set; }

    /// <summary>Replies are missing, or a batch is open.</summary>
    internal bool IsBusy => _end > _first || Unsynced || _copyingIn;

    /// <summary>No reply is missing and no transaction is open, so the server may be given back.</summary>
    internal bool IsInSync => !IsBusy && !Doubtful && Status == TransactionStatus.Idle;

    /// <summary>The server ignores all requests until the next Sync, or until the end of a COPY.</summary>
    internal bool IsIgnoring => _skipping || _copyingIn;

    /// <summary>
    /// A query follows messages of a batch without a Sync. If one of them fails, the server skips it.
    /// </summary>
    internal bool MaySkipQuery =>
        _marks.LastStep >= _first && _marks.Sync < _marks.LastStep && _marks.LastEnd > _marks.LastStep;

    /// <summary>The server's prepared statements.</summary>
    internal ServerStatements Statements { get; } = new();

    /// <summary>The last reply was for one of dcp's own requests.</summary>
    internal bool WasHidden { get; private set; }

    /// <summary>The oldest unanswered request.</summary>
    internal Request First
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Oldest.Request;
    }

    /// <summary>The oldest unanswered request, with its effects.</summary>
    internal PendingRequest FirstPending => Oldest;

    /// <summary>
    /// The number of requests read in the middle of the queue. Code that does so for each message takes quadratic time
    /// in a long pipeline, and delays the reactor's other clients.
    /// </summary>
    internal long Looks { get; private set; }

    private ref PendingRequest Oldest
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref Place(_first);
    }

    /// <summary>The number that the next request will get.</summary>
    internal long NextNumber => _end;

    /// <summary>The server is done with the request of this number.</summary>
    internal bool IsPast(long number) => number < _first;

    /// <summary>Notes that a request has been sent.</summary>
    internal void Sent(Request request)
    {
        if (IsOwed(request, doubtsUnnamed: request == Request.Parse))
            Next().Request = request;
    }

    /// <inheritdoc cref="Sent(Request)"/>
    internal void Sent(in PendingRequest request)
    {
        if (
            !IsOwed(
                request.Request,
                request is { Request: Request.Parse, IsChange: false, IsHidden: false, UnnamedOf: null }
            )
        )
            return;
        _marks.Note(request, _end);
        Next() = request;
    }

    /// <summary>Marks the place of a request. False if the server will not answer it.</summary>
    private bool IsOwed(Request request, bool doubtsUnnamed)
    {
        switch (request)
        {
            case Request.Sync:
                if (_copyingIn)
                {
                    // During COPY FROM STDIN, a server ignores Sync.
                    _syncsInCopy++;
                    return false;
                }

                _skipping = false;
                _marks.Note(Request.Sync, _end);
                return true;
            case Request.Query:
                if (_skipping)
                    return false;
                Statements.ForgetUnnamed();
                _marks.Note(Request.Query, _end);
                return true;
            case Request.FunctionCall:
                if (_skipping)
                    return false;
                _marks.Note(Request.FunctionCall, _end);
                return true;
            case Request.CopyEnd:
                var ended = _copyingIn;
                _copyingIn = false;
                if (ended || _end == _first)
                    return false;
                _marks.Note(Request.CopyEnd, _end);
                return true;
            default:
                Unsynced = true;
                if (doubtsUnnamed)
                    Statements.DoubtUnnamed();
                // After an error the server ignores everything up to the next Sync.
                if (_skipping)
                    return false;
                _marks.Note(request, _end);
                return true;
        }
    }

    /// <summary>Handles the complete answer to a query, which is the only request and has succeeded.</summary>
    internal void QueryDone(TransactionStatus status)
    {
        Debug.Assert(First == Request.Query && _end == _first + 1, "only one query may be unanswered");
        // A plain query has no other content.
        Oldest.Request = Request.None;
        _first++;
        WasHidden = _isAnswered = false;
        _syncsInCopy = 0;
        Status = status;
    }

    /// <summary>Handles the complete answer to a batch, which has succeeded and has changed no statement.</summary>
    internal void BatchDone(TransactionStatus status)
    {
        while (_first < _end)
            Place(_first++) = default;

        WasHidden = _isAnswered = Unsynced = false;
        _syncsInCopy = 0;
        Status = status;
    }

    /// <summary>
    /// Notes a Close and a Sync of dcp's own. Any ReadyForQuery before the reply to the Close is one of those in doubt,
    /// and none can follow it.
    /// </summary>
    internal void Resynchronize()
    {
        Debug.Assert(Doubtful && !IsBusy, "only a doubt about the end of a COPY may be left");
        IsResynchronizing = true;
        Sent(new PendingRequest { Request = Request.Close, IsHidden = true });
        Sent(new PendingRequest { Request = Request.Sync, IsHidden = true });
    }

    internal void Reset()
    {
        Array.Clear(_ring);
        _first = _end;
        _syncsInCopy = _ignored = 0;
        _skipping = _copyingIn = _isAnswered = Unsynced = Doubtful = IsResynchronizing = false;
        Status = TransactionStatus.Idle;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref PendingRequest Place(long number) => ref _ring[(int)number & (_ring.Length - 1)];

    private ref PendingRequest At(long place)
    {
        Looks++;
        return ref Place(place);
    }

    /// <summary>An empty place at the end of the queue.</summary>
    private ref PendingRequest Next()
    {
        if (_end - _first == _ring.Length)
        {
            var larger = new PendingRequest[_ring.Length * 2];
            for (var place = _first; place < _end; place++)
                larger[(int)place & (larger.Length - 1)] = Place(place);
            _ring = larger;
        }

        return ref Place(_end++);
    }
}
