using CsCheck;
using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Tests.Pools;

/// <summary>
/// Tests the state that a <see cref="ReplyQueue"/> reports for a pipeline, and the cost of computing it.
/// </summary>
public sealed class ReplyQueuePipelineTests
{
    private static readonly ClientStatements s_client = new(1, new StatementStore(new([])));

    private static readonly PendingRequest s_query = new() { Kind = RequestKind.Query };
    private static readonly PendingRequest s_parse = new()
    {
        Kind = RequestKind.Parse,
        Statement = Statement.DuplicatePlaceholder,
    };
    private static readonly PendingRequest s_bind = new() { Kind = RequestKind.Bind };
    private static readonly PendingRequest s_execute = new() { Kind = RequestKind.Execute };
    private static readonly PendingRequest s_sync = new() { Kind = RequestKind.Sync };
    private static readonly PendingRequest s_copyEnd = new() { Kind = RequestKind.CopyEnd };

    /// <summary>One request of each kind that the queue distinguishes.</summary>
    private static readonly PendingRequest[] s_requestKinds =
    [
        s_query,
        s_query with
        {
            MayDeallocate = true,
        },
        new() { Kind = RequestKind.FunctionCall },
        s_sync,
        s_sync,
        s_parse,
        new() { Kind = RequestKind.Parse, UnnamedOwner = s_client },
        s_bind,
        new() { Kind = RequestKind.Describe },
        new() { Kind = RequestKind.Describe, IsInternal = true },
        s_execute,
        new()
        {
            Kind = RequestKind.Close,
            Statement = Statement.DuplicatePlaceholder,
            IsSynthetic = true,
        },
    ];

    [Fact]
    public void The_queue_s_state_matches_a_scan_of_all_pending_requests() =>
        Gen.Int[0, (2 * s_requestKinds.Length) + 2].Array[1, 60].Seeded().Sample(RunScenario, iter: 5000);

    [Theory]
    [InlineData("queries")]
    [InlineData("batches")]
    [InlineData("one batch")]
    [InlineData("copies")]
    public void The_cost_of_a_pipeline_is_linear_in_its_length(string pipeline)
    {
        PendingRequest[] pattern = pipeline switch
        {
            "queries" => [s_query],
            "batches" => [s_parse, s_bind, s_execute, s_sync],
            "one batch" => [s_parse],
            _ => [s_execute, s_sync, s_copyEnd, s_sync],
        };
        var shortScanCount = CountScans(pattern, 1000);
        var longScanCount = CountScans(pattern, 10_000);
        Assert.True(
            longScanCount <= (12 * shortScanCount) + 100,
            $"{shortScanCount} for 1000, {longScanCount} for 10,000"
        );
    }

    /// <summary>
    /// Sends all requests before the first response, and reads the queue's whole state after each step.
    /// </summary>
    private static long CountScans(PendingRequest[] pattern, int repetitions)
    {
        ReplyQueue queue = new();
        for (var i = 0; i < repetitions; i++)
        {
            foreach (var request in pattern)
            {
                queue.OnSent(request);
                ReadAllState(queue);
            }
        }

        queue.OnSent(s_sync);
        while (queue.Count > 0)
        {
            if (pattern.Contains(s_copyEnd) && queue.OldestKind == RequestKind.Execute)
                Assert.True(queue.OnResponse(BackendCode.CopyInResponse));
            RespondToFirst(queue);
            ReadAllState(queue);
        }

        Assert.True(queue.IsInSync);
        return queue.ScanCount;
    }

    private static void ReadAllState(ReplyQueue queue)
    {
        QueueState.From(queue);
        queue.HasPendingChange("another"u8, null, anyStatement: false);
    }

    private static void RunScenario(int[] events)
    {
        ReplyQueue queue = new();
        List<PendingRequest> pending = [];
        var isSkipping = false;
        foreach (var eventNumber in events)
        {
            if (eventNumber < s_requestKinds.Length)
            {
                queue.OnSent(s_requestKinds[eventNumber]);
                isSkipping &= s_requestKinds[eventNumber].Kind != RequestKind.Sync;
                if (!isSkipping)
                    pending.Add(s_requestKinds[eventNumber]);
            }
            else if (
                pending.Count > 0
                && eventNumber == s_requestKinds.Length
                && pending[0] is { IsSynthetic: false, Kind: not RequestKind.Sync }
            )
            {
                Assert.True(queue.OnResponse(BackendCode.ErrorResponse));
                if (pending[0].Kind is RequestKind.Query or RequestKind.FunctionCall)
                {
                    Assert.True(queue.OnReadyForQuery(TransactionStatus.Idle));
                    pending.RemoveAt(0);
                }
                else
                {
                    var syncIndex = pending.FindIndex(request => request.Kind == RequestKind.Sync);
                    isSkipping = syncIndex < 0;
                    pending.RemoveRange(0, isSkipping ? pending.Count : syncIndex);
                }
            }
            else if (pending.Count > 0)
            {
                RespondToFirst(queue);
                pending.RemoveAt(0);
            }

            Assert.Equal(pending.Count, queue.Count);
            Assert.Equal(QueueState.From(pending), QueueState.From(queue));
        }
    }

    private static void RespondToFirst(ReplyQueue queue)
    {
        if (queue.TryDequeueSynthetic(out _))
            return;
        var response = queue.OldestKind switch
        {
            RequestKind.Parse => BackendCode.ParseComplete,
            RequestKind.Bind => BackendCode.BindComplete,
            RequestKind.Describe => BackendCode.NoData,
            RequestKind.FunctionCall => BackendCode.FunctionCallResponse,
            _ => BackendCode.CommandComplete,
        };
        var endsWithReady = queue.OldestKind is RequestKind.Query or RequestKind.FunctionCall or RequestKind.Sync;
        if (queue.OldestKind != RequestKind.Sync)
            Assert.True(queue.OnResponse(response));
        if (endsWithReady)
            Assert.True(queue.OnReadyForQuery(TransactionStatus.Idle));
    }

    private sealed record QueueState(
        bool CanParseSafely,
        bool HasEarlierBatch,
        bool HasInternalDescribe,
        bool HasPendingDeallocation,
        bool HasSyntheticReply,
        bool HasPendingChange,
        bool HasPendingUnnamedChange
    )
    {
        internal static QueueState From(ReplyQueue queue) =>
            new(
                queue.CanParseSafely,
                queue.HasEarlierBatch,
                queue.HasInternalDescribe,
                queue.HasPendingDeallocation,
                queue.HasSyntheticReply,
                queue.HasPendingChange(default, null, anyStatement: true),
                queue.HasPendingUnnamedChange
            );

        internal static QueueState From(List<PendingRequest> pending)
        {
            var lastSyncIndex = pending.FindLastIndex(request => request.Kind == RequestKind.Sync);
            var lastUnnamedIndex = pending.FindLastIndex(request =>
                request.Kind == RequestKind.Query || request.UnnamedOwner is not null
            );
            return new QueueState(
                pending.TrueForAll(request =>
                    request.Kind is RequestKind.Parse or RequestKind.Bind or RequestKind.Describe or RequestKind.Close
                ),
                pending.Exists(request =>
                    request.Kind is RequestKind.Sync or RequestKind.Query or RequestKind.FunctionCall
                ),
                pending.Exists(request => request is { Kind: RequestKind.Describe, IsInternal: true }),
                pending.Exists(request => request.MayDeallocate),
                pending.Exists(request => request.IsSynthetic),
                pending.Take(Math.Max(0, lastSyncIndex)).Any(request => request.ChangesStatement),
                lastUnnamedIndex >= 0 && lastUnnamedIndex < lastSyncIndex
            );
        }
    }
}
