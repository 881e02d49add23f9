using System.Runtime.CompilerServices;

namespace Dcp.Server.Pools;

/// <summary>
/// The position of the last request of each kind in a <see cref="ReplyQueue"/>. Positions are never cleared: one below
/// the oldest unanswered position counts as answered. So no check has to scan the queue.
/// </summary>
internal struct PendingPositions()
{
    private const long None = -1;

    private long _lastQuery = None;
    private long _lastFunctionCall = None;
    private long _lastBatchMessage = None;
    private long _lastExecute = None;
    private long _lastCopyEnd = None;
    private long _lastUnnamedRequest = None;

    internal long LastSync { get; private set; } = None;

    /// <summary>The last request that adds or removes a named statement.</summary>
    internal long LastStatementChange { get; private set; } = None;

    /// <summary>
    /// The last statement change before a Sync. It succeeds or fails independently of later requests.
    /// </summary>
    internal long StatementChangeBeforeSync { get; private set; } = None;

    internal long LastDeallocation { get; private set; } = None;

    internal long LastRewritten { get; private set; } = None;

    internal long LastSynthetic { get; private set; } = None;

    /// <summary>The last Describe that dcp itself has sent.</summary>
    internal long LastInternalDescribe { get; private set; } = None;

    /// <summary>The last request about the unnamed statement.</summary>
    internal readonly long LastUnnamedUse => Math.Max(_lastUnnamedRequest, _lastQuery);

    /// <summary>The last request or Sync of a batch of the extended protocol.</summary>
    internal readonly long LastBatchMessageOrSync => Math.Max(_lastBatchMessage, LastSync);

    /// <summary>
    /// The last request of a batch, not counting Sync and the end of a COPY's data, which ends no batch.
    /// </summary>
    internal readonly long LastBatchMessage => _lastBatchMessage;

    /// <summary>The last request that ends a batch, or is one by itself.</summary>
    internal readonly long LastBatchEnd => Math.Max(LastSync, Math.Max(_lastQuery, _lastFunctionCall));

    /// <summary>The last request that executes something within a batch.</summary>
    internal readonly long LastExecution => Math.Max(_lastExecute, _lastCopyEnd);

    /// <summary>
    /// Records a request. Where the kind of request is a constant, the compiler reduces this to a single store.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Record(RequestKind request, long position)
    {
        switch (request)
        {
            case RequestKind.Query:
                _lastQuery = position;
                break;
            case RequestKind.FunctionCall:
                _lastFunctionCall = position;
                break;
            case RequestKind.Sync:
                LastSync = position;
                StatementChangeBeforeSync = LastStatementChange;
                break;
            case RequestKind.CopyEnd:
                _lastCopyEnd = position;
                break;
            default:
                _lastBatchMessage = position;
                if (request == RequestKind.Execute)
                    _lastExecute = position;
                break;
        }
    }

    /// <summary>Forgets Syncs before this position, because the server ignores them.</summary>
    internal void ClearSyncBefore(long position)
    {
        if (LastSync < position)
            LastSync = StatementChangeBeforeSync = None;
    }

    /// <summary>Records the effects of a request.</summary>
    internal void Record(in PendingRequest request, long position)
    {
        if (request.ChangesStatement)
            LastStatementChange = position;
        if (request.UnnamedOwner is not null)
            _lastUnnamedRequest = position;
        if (request.MayDeallocate)
            LastDeallocation = position;
        if (request.ResponseRewriter is not null)
            LastRewritten = position;
        if (request.IsSynthetic)
            LastSynthetic = position;
        if (request is { Kind: RequestKind.Describe, IsInternal: true })
            LastInternalDescribe = position;
    }
}
