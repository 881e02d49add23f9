using System.Runtime.CompilerServices;

namespace Dcp.Server.Pools;

/// <summary>
/// The position of the last request of each kind in a <see cref="ReplyQueue"/>. A position need not be removed when its
/// request is answered, because it is then before the oldest unanswered one. So no check of the queue has to walk
/// through it.
/// </summary>
internal struct PendingPositions()
{
    private const long None = -1;

    private long _query = None;
    private long _functionCall = None;
    private long _batchMessage = None;
    private long _execute = None;
    private long _copyEnd = None;
    private long _unnamed = None;

    internal long Sync { get; private set; } = None;

    /// <summary>The last request that adds or removes a named statement.</summary>
    internal long StatementChange { get; private set; } = None;

    /// <summary>The last such request before a Sync. It succeeds or fails independently of later requests.</summary>
    internal long StatementChangeBeforeSync { get; private set; } = None;

    internal long Deallocation { get; private set; } = None;

    internal long Rewritten { get; private set; } = None;

    internal long Synthetic { get; private set; } = None;

    /// <summary>The last Describe that dcp itself has sent.</summary>
    internal long InternalDescribe { get; private set; } = None;

    /// <summary>The last request about the unnamed statement.</summary>
    internal readonly long Unnamed => Math.Max(_unnamed, _query);

    /// <summary>The last request or Sync of a batch of the extended protocol.</summary>
    internal readonly long LastBatchMessageOrSync => Math.Max(_batchMessage, Sync);

    /// <summary>
    /// The last request of a batch, not counting Sync and the end of a COPY's data, which ends no batch.
    /// </summary>
    internal readonly long LastBatchMessage => _batchMessage;

    /// <summary>The last request that ends a batch, or is one by itself.</summary>
    internal readonly long LastBatchEnd => Math.Max(Sync, Math.Max(_query, _functionCall));

    /// <summary>The last request that executes something within a batch.</summary>
    internal readonly long LastExecution => Math.Max(_execute, _copyEnd);

    /// <summary>
    /// Records a request. Where the kind of request is a constant, the compiler reduces this to a single store.
    /// </summary>
    [MethodImpl(MethodImplOptions.AggressiveInlining)]
    internal void Record(Request request, long position)
    {
        switch (request)
        {
            case Request.Query:
                _query = position;
                break;
            case Request.FunctionCall:
                _functionCall = position;
                break;
            case Request.Sync:
                Sync = position;
                StatementChangeBeforeSync = StatementChange;
                break;
            case Request.CopyEnd:
                _copyEnd = position;
                break;
            default:
                _batchMessage = position;
                if (request == Request.Execute)
                    _execute = position;
                break;
        }
    }

    /// <summary>Forgets Syncs before this position, because the server ignores them.</summary>
    internal void ClearSyncBefore(long position)
    {
        if (Sync < position)
            Sync = StatementChangeBeforeSync = None;
    }

    /// <summary>Records the effects of a request.</summary>
    internal void Record(in PendingRequest request, long position)
    {
        if (request.ChangesStatement)
            StatementChange = position;
        if (request.UnnamedOwner is not null)
            _unnamed = position;
        if (request.MayDeallocate)
            Deallocation = position;
        if (request.ResponseRewriter is not null)
            Rewritten = position;
        if (request.IsSynthetic)
            Synthetic = position;
        if (request is { Request: Request.Describe, IsInternal: true })
            InternalDescribe = position;
    }
}
