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
    private static readonly ClientStatements s_client = new(1);

    private static readonly PendingRequest s_query = new() { Request = Request.Query };
    private static readonly PendingRequest s_parse = new() { Request = Request.Parse, Statement = Statement.Duplicate };
    private static readonly PendingRequest s_bind = new() { Request = Request.Bind };
    private static readonly PendingRequest s_execute = new() { Request = Request.Execute };
    private static readonly PendingRequest s_sync = new() { Request = Request.Sync };
    private static readonly PendingRequest s_copyEnd = new() { Request = Request.CopyEnd };

    /// <summary>One request of each kind that the queue distinguishes.</summary>
    private static readonly PendingRequest[] s_kinds =
    [
        s_query,
        s_query with
        {
            MayDeallocate = true,
        },
        new() { Request = Request.FunctionCall },
        s_sync,
        s_sync,
        s_parse,
        new() { Request = Request.Parse, UnnamedOwner = s_client },
        s_bind,
        new() { Request = Request.Describe },
        new() { Request = Request.Describe, IsInternal = true },
        s_execute,
        new()
        {
            Request = Request.Close,
            Statement = Statement.Duplicate,
            IsSynthetic = true,
        },
    ];

    [Fact]
    public void The_queue_s_state_matches_a_scan_of_all_pending_requests() =>
        Gen.Int[0, (2 * s_kinds.Length) + 2].Array[1, 60].Seeded().Sample(RunScenario, iter: 5000);

    [Theory]
    [InlineData("queries")]
    [InlineData("batches")]
    [InlineData("one batch")]
    [InlineData("copies")]
    public void The_cost_of_a_pipeline_is_linear_in_its_length(string pipeline)
    {
        PendingRequest[] unit = pipeline switch
        {
            "queries" => [s_query],
            "batches" => [s_parse, s_bind, s_execute, s_sync],
            "one batch" => [s_parse],
            _ => [s_execute, s_sync, s_copyEnd, s_sync],
        };
        var shortVisits = CountVisits(unit, 1000);
        var longVisits = CountVisits(unit, 10_000);
        Assert.True(longVisits <= (12 * shortVisits) + 100, $"{shortVisits} for 1000, {longVisits} for 10,000");
    }

    /// <summary>
    /// Sends all requests before the first response, and reads the queue's whole state after each step.
    /// </summary>
    private static long CountVisits(PendingRequest[] unit, int times)
    {
        ReplyQueue queue = new();
        for (var i = 0; i < times; i++)
        {
            foreach (var request in unit)
            {
                queue.OnSent(request);
                ReadAllState(queue);
            }
        }

        queue.OnSent(s_sync);
        while (queue.Count > 0)
        {
            if (unit.Contains(s_copyEnd) && queue.FirstRequest == Request.Execute)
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
        foreach (var number in events)
        {
            if (number < s_kinds.Length)
            {
                queue.OnSent(s_kinds[number]);
                isSkipping &= s_kinds[number].Request != Request.Sync;
                if (!isSkipping)
                    pending.Add(s_kinds[number]);
            }
            else if (
                pending.Count > 0
                && number == s_kinds.Length
                && pending[0] is { IsSynthetic: false, Request: not Request.Sync }
            )
            {
                Assert.True(queue.OnResponse(BackendCode.ErrorResponse));
                if (pending[0].Request is Request.Query or Request.FunctionCall)
                {
                    Assert.True(queue.OnReadyForQuery(TransactionStatus.Idle));
                    pending.RemoveAt(0);
                }
                else
                {
                    var sync = pending.FindIndex(request => request.Request == Request.Sync);
                    isSkipping = sync < 0;
                    pending.RemoveRange(0, isSkipping ? pending.Count : sync);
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
        var response = queue.FirstRequest switch
        {
            Request.Parse => BackendCode.ParseComplete,
            Request.Bind => BackendCode.BindComplete,
            Request.Describe => BackendCode.NoData,
            Request.FunctionCall => BackendCode.FunctionCallResponse,
            _ => BackendCode.CommandComplete,
        };
        var endsWithReady = queue.FirstRequest is Request.Query or Request.FunctionCall or Request.Sync;
        if (queue.FirstRequest != Request.Sync)
            Assert.True(queue.OnResponse(response));
        if (endsWithReady)
            Assert.True(queue.OnReadyForQuery(TransactionStatus.Idle));
    }

    private sealed record QueueState(
        bool IsIdle,
        bool HasEarlier,
        bool HasPendingDescribe,
        bool MayDeallocateAll,
        bool HasSyntheticReply,
        bool IsUnsettled,
        bool IsUnnamedUnsettled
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
            var lastSync = pending.FindLastIndex(request => request.Request == Request.Sync);
            var unnamed = pending.FindLastIndex(request =>
                request.Request == Request.Query || request.UnnamedOwner is not null
            );
            return new QueueState(
                pending.TrueForAll(request =>
                    request.Request is Request.Parse or Request.Bind or Request.Describe or Request.Close
                ),
                pending.Exists(request => request.Request is Request.Sync or Request.Query or Request.FunctionCall),
                pending.Exists(request => request is { Request: Request.Describe, IsInternal: true }),
                pending.Exists(request => request.MayDeallocate),
                pending.Exists(request => request.IsSynthetic),
                pending.Take(Math.Max(0, lastSync)).Any(request => request.ChangesStatement),
                unnamed >= 0 && unnamed < lastSync
            );
        }
    }
}
