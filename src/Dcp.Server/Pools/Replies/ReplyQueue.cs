using System.Diagnostics;
using System.Runtime.CompilerServices;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Pools;

/// <summary>The kinds of requests that a server owes a reply for.</summary>
internal enum RequestKind : byte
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
    /// <summary>Unused positions are empty, so their request is <see cref="RequestKind.None"/>.</summary>
    private PendingRequest[] _ring = new PendingRequest[8];

    /// <summary>
    /// The number of the oldest position. Positions are numbered for the whole life of the connection, and stored in
    /// the ring modulo its length. <see cref="PendingPositions"/> has the last position of each kind of request. A
    /// request at or after this position is unanswered.
    /// </summary>
    private long _firstPosition;
    private long _endPosition;
    private bool _isSkippingUntilSync;
    private bool _isInCopyIn;
    private int _syncsInCopyCount;
    private bool _mayHaveAppended;

    /// <summary>The number of positions with an <see cref="RequestKind.IgnoredSync"/>.</summary>
    private int _ignoredSyncCount;

    /// <summary>The oldest request is a query or a function call for which only ReadyForQuery is missing.</summary>
    private bool _awaitsOnlyReadyForQuery;

    /// <summary>The transaction status of the last ReadyForQuery.</summary>
    internal TransactionStatus Status { get; private set; } = TransactionStatus.Idle;

    /// <summary>The current batch of the extended protocol has no Sync yet.</summary>
    internal bool HasUnsyncedBatch { get; private set; }

    /// <summary>
    /// The number of ReadyForQuery messages to expect is uncertain, because a Sync was sent into a COPY that then
    /// failed. No other client may use the connection before <see cref="Resynchronize"/>.
    /// </summary>
    internal bool NeedsResync { get; private set; }

    /// <summary>The requests of <see cref="Resynchronize"/> are not answered yet.</summary>
    internal bool IsResynchronizing { get; private set; }

    /// <summary>Replies are missing, or a batch is open.</summary>
    internal bool IsBusy => HasRequests || HasUnsyncedBatch || _isInCopyIn;

    /// <summary>The server has answered every message of a batch, and waits for more or for its Sync.</summary>
    internal bool AwaitsSync => HasUnsyncedBatch && _endPosition == _firstPosition && !_isInCopyIn;

    /// <summary>No reply is missing and no transaction is open, so the server may be released.</summary>
    internal bool IsInSync => !IsBusy && !NeedsResync && Status == TransactionStatus.Idle;

    /// <summary>The server has not answered all of dcp's statements before the client's request.</summary>
    internal bool AwaitsPrepended => Oldest.Placement == Placement.Before;

    /// <summary>dcp's statements behind the client's last request are not all answered.</summary>
    internal bool HasAppended => SlotAt(_endPosition - 1).Placement == Placement.After;

    /// <summary>The client has all its responses, and only an <see cref="AppendedQuery"/> is unanswered.</summary>
    internal bool AwaitsAppended => _mayHaveAppended && Oldest.IsAwaitedAppendix;

    /// <summary>The server owes nothing at all, not even to dcp's statements around a request.</summary>
    internal bool IsSettled => _endPosition == _firstPosition && !HasUnsyncedBatch && !_isInCopyIn && !NeedsResync;

    /// <summary>There are other unanswered requests than dcp's statements before and after a client's.</summary>
    private bool HasRequests =>
        _endPosition > _firstPosition
        && Oldest.Placement != Placement.After
        && SlotAt(_endPosition - 1).Placement != Placement.Before;

    /// <summary>The server ignores all requests until the next Sync, or until the end of a COPY.</summary>
    internal bool IsIgnoringRequests => _isSkippingUntilSync || _isInCopyIn;

    /// <summary>A query follows a batch without a Sync. If that fails, the server skips the query.</summary>
    internal bool MaySkipQuery =>
        _positions.LastBatchMessage >= _firstPosition
        && _positions.LastSync < _positions.LastBatchMessage
        && _positions.LastBatchEnd > _positions.LastBatchMessage;

    /// <summary>The server's prepared statements.</summary>
    internal ServerStatements Statements { get; } = new();

    /// <summary>The last reply was for one of dcp's own requests.</summary>
    internal bool WasReplyInternal { get; private set; }

    /// <summary>The oldest unanswered request.</summary>
    internal RequestKind OldestKind
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => Oldest.Kind;
    }

    /// <summary>The oldest unanswered request, with its effects.</summary>
    internal PendingRequest OldestRequest => Oldest;

    /// <summary>
    /// The number of requests read in the middle of the queue. Scanning the queue for each message takes quadratic time
    /// in a long pipeline, and delays the reactor's other clients.
    /// </summary>
    internal long ScanCount { get; private set; }

    private ref PendingRequest Oldest
    {
        [MethodImpl(MethodImplOptions.AggressiveInlining)]
        get => ref SlotAt(_firstPosition);
    }

    /// <summary>The number that the next request will get.</summary>
    internal long NextPosition => _endPosition;

    /// <summary>The server is done with the request of this number.</summary>
    internal bool IsCompleted(long position) => position < _firstPosition;

    /// <summary>Records that a request has been sent.</summary>
    internal void OnSent(RequestKind request)
    {
        if (TrackRequest(request, invalidatesUnnamed: request == RequestKind.Parse))
            Enqueue().Kind = request;
    }

    /// <inheritdoc cref="OnSent(RequestKind)"/>
    internal void OnSent(in PendingRequest request)
    {
        if (
            !TrackRequest(
                request.Kind,
                request is { Kind: RequestKind.Parse, ChangesStatement: false, IsInternal: false, UnnamedOwner: null }
            )
        )
            return;
        _positions.Record(request, _endPosition);
        Enqueue() = request;
    }

    /// <summary>Records one of dcp's messages that belongs to no batch of the client.</summary>
    internal void OnSentAround(RequestKind kind, Placement placement, ResponseRewriter? rewriter = null)
    {
        ref var request = ref Enqueue();
        (request.Kind, request.Placement, request.IsInternal) = (kind, placement, true);
        if (rewriter is not null)
            (request.ResponseRewriter, _mayHaveAppended) = (rewriter, true);
    }

    /// <summary>The kind of the unanswered request that has this many before it.</summary>
    internal RequestKind GetKind(int index) => SlotAt(_firstPosition + index).Kind;

    /// <summary>Marks the position of a request. False if the server will not answer it.</summary>
    private bool TrackRequest(RequestKind request, bool invalidatesUnnamed)
    {
        if (_mayHaveAppended)
            AbandonAppended();

        switch (request)
        {
            case RequestKind.Sync:
                if (_isInCopyIn)
                {
                    // During COPY FROM STDIN, a server ignores Sync.
                    _syncsInCopyCount++;
                    return false;
                }

                _isSkippingUntilSync = false;
                _positions.Record(RequestKind.Sync, _endPosition);
                return true;
            case RequestKind.Query:
                if (_isSkippingUntilSync)
                    return false;
                Statements.ClearUnnamed();
                _positions.Record(RequestKind.Query, _endPosition);
                return true;
            case RequestKind.FunctionCall:
                if (_isSkippingUntilSync)
                    return false;
                _positions.Record(RequestKind.FunctionCall, _endPosition);
                return true;
            case RequestKind.CopyEnd:
                var wasInCopyIn = _isInCopyIn;
                _isInCopyIn = false;
                if (wasInCopyIn || _endPosition == _firstPosition)
                    return false;
                _positions.Record(RequestKind.CopyEnd, _endPosition);
                return true;
            default:
                HasUnsyncedBatch = true;
                if (invalidatesUnnamed)
                    Statements.InvalidateUnnamed();
                // After an error the server ignores everything up to the next Sync.
                if (_isSkippingUntilSync)
                    return false;
                _positions.Record(request, _endPosition);
                return true;
        }
    }

    /// <summary>A pipeline does not wait for an <see cref="AppendedQuery"/>, which is then too early.</summary>
    private void AbandonAppended()
    {
        _mayHaveAppended = false;
        for (var position = _endPosition - 1; position >= _firstPosition && SlotAt(position).TryAbandon(); )
            position--;
    }

    /// <summary>Handles the complete response to a query, which is the only request and has succeeded.</summary>
    internal void CompleteQuery(TransactionStatus status)
    {
        Debug.Assert(OldestKind == RequestKind.Query, "the oldest request must be a query");
        // Such a query sets no other field.
        ref var request = ref Oldest;
        (request.Kind, request.ResponseRewriter) = (RequestKind.None, null);
        _firstPosition++;
        WasReplyInternal = _awaitsOnlyReadyForQuery = false;
        _syncsInCopyCount = 0;
        Status = status;
    }

    /// <summary>Handles the complete response to a batch, which has succeeded and has changed no statement.</summary>
    internal void CompleteBatch(TransactionStatus status)
    {
        for (var kind = RequestKind.None; kind != RequestKind.Sync; _firstPosition++)
        {
            ref var request = ref Oldest;
            (kind, request) = (request.Kind, default);
        }

        WasReplyInternal = _awaitsOnlyReadyForQuery = HasUnsyncedBatch = false;
        _syncsInCopyCount = 0;
        Status = status;
    }

    /// <summary>
    /// Expects dcp's own Close and Sync. The reply to the Close is a marker: every uncertain ReadyForQuery from the
    /// failed COPY arrives before it.
    /// </summary>
    internal void Resynchronize()
    {
        Debug.Assert(NeedsResync && !IsBusy, "only a doubt about the end of a COPY may be left");
        IsResynchronizing = true;
    }

    internal void Reset()
    {
        Array.Clear(_ring);
        _firstPosition = _endPosition;
        _syncsInCopyCount = _ignoredSyncCount = 0;
        _isSkippingUntilSync =
            _isInCopyIn =
            _awaitsOnlyReadyForQuery =
            HasUnsyncedBatch =
            NeedsResync =
            IsResynchronizing =
                false;
        Status = TransactionStatus.Idle;
    }

    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref PendingRequest SlotAt(long position) => ref _ring[(int)position & (_ring.Length - 1)];

    private ref PendingRequest ScanAt(long position)
    {
        ScanCount++;
        return ref SlotAt(position);
    }

    /// <summary>An empty position at the end of the queue.</summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    private ref PendingRequest Enqueue()
    {
        if (_endPosition - _firstPosition == _ring.Length)
            Grow();
        return ref SlotAt(_endPosition++);
    }

    private void Grow()
    {
        var largerRing = new PendingRequest[_ring.Length * 2];
        for (var position = _firstPosition; position < _endPosition; position++)
            largerRing[(int)position & (largerRing.Length - 1)] = SlotAt(position);
        _ring = largerRing;
    }
}
