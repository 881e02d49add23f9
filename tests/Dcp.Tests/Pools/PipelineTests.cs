using CsCheck;
using Dcp.Server.Pools;
using Dcp.Server.Statements;
using Dcp.Wire;

namespace Dcp.Tests.Pools;

/// <summary>
/// Descriptions of a pipeline by a <see cref="ReplyQueue"/>, and the number of requests that it reads for them.
/// </summary>
public sealed class PipelineTests
{
    private static readonly ClientStatements s_client = new(1);

    private static readonly PendingRequest s_query = new() { Request = Request.Query };
    private static readonly PendingRequest s_parse = new() { Request = Request.Parse, Statement = Statement.Duplicate };
    private static readonly PendingRequest s_bind = new() { Request = Request.Bind };
    private static readonly PendingRequest s_execute = new() { Request = Request.Execute };
    private static readonly PendingRequest s_sync = new() { Request = Request.Sync };
    private static readonly PendingRequest s_copyEnd = new() { Request = Request.CopyEnd };

    /// <summary>All that is different to a queue.</summary>
    private static readonly PendingRequest[] s_kinds =
    [
        s_query,
        s_query with
        {
            TakesAll = true,
        },
        new() { Request = Request.FunctionCall },
        s_sync,
        s_sync,
        s_parse,
        new() { Request = Request.Parse, UnnamedOf = s_client },
        s_bind,
        new() { Request = Request.Describe },
        new() { Request = Request.Describe, IsHidden = true },
        s_execute,
        new()
        {
            Request = Request.Close,
            Statement = Statement.Duplicate,
            IsMade = true,
        },
    ];

    [Fact]
    public void A_queue_says_what_a_walk_through_all_that_is_owed_would_find() =>
        Gen.Int[0, (2 * s_kinds.Length) + 2].Array[1, 60].Seeded().Sample(Play, iter: 5000);

    [Theory]
    [InlineData("queries")]
    [InlineData("batches")]
    [InlineData("one batch")]
    [InlineData("copies")]
    public void A_pipeline_of_ten_times_the_length_costs_ten_times_the_looks(string pipeline)
    {
        PendingRequest[] unit = pipeline switch
        {
            "queries" => [s_query],
            "batches" => [s_parse, s_bind, s_execute, s_sync],
            "one batch" => [s_parse],
            _ => [s_execute, s_sync, s_copyEnd, s_sync],
        };
        var few = LooksFor(unit, 1000);
        var many = LooksFor(unit, 10_000);
        Assert.True(many <= (12 * few) + 100, $"{few} for 1000, {many} for 10,000");
    }

    /// <summary>Everything is sent before the first answer, and everything asked each time.</summary>
    private static long LooksFor(PendingRequest[] unit, int times)
    {
        ReplyQueue queue = new();
        for (var i = 0; i < times; i++)
        {
            foreach (var request in unit)
            {
                queue.Sent(request);
                Ask(queue);
            }
        }

        queue.Sent(s_sync);
        while (queue.Count > 0)
        {
            if (unit.Contains(s_copyEnd) && queue.First == Request.Execute)
                Assert.True(queue.Received(BackendCode.CopyInResponse));
            Answer(queue);
            Ask(queue);
        }

        Assert.True(queue.IsInSync);
        return queue.Looks;
    }

    private static void Ask(ReplyQueue queue)
    {
        Facts.Of(queue);
        queue.IsUnsettled("another"u8, null, any: false);
    }

    private static void Play(int[] events)
    {
        ReplyQueue queue = new();
        List<PendingRequest> owed = [];
        var isSkipping = false;
        foreach (var number in events)
        {
            if (number < s_kinds.Length)
            {
                queue.Sent(s_kinds[number]);
                isSkipping &= s_kinds[number].Request != Request.Sync;
                if (!isSkipping)
                    owed.Add(s_kinds[number]);
            }
            else if (
                owed.Count > 0
                && number == s_kinds.Length
                && owed[0] is { IsMade: false, Request: not Request.Sync }
            )
            {
                Assert.True(queue.Received(BackendCode.ErrorResponse));
                if (owed[0].Request is Request.Query or Request.FunctionCall)
                {
                    Assert.True(queue.Ready(TransactionStatus.Idle));
                    owed.RemoveAt(0);
                }
                else
                {
                    var sync = owed.FindIndex(request => request.Request == Request.Sync);
                    isSkipping = sync < 0;
                    owed.RemoveRange(0, isSkipping ? owed.Count : sync);
                }
            }
            else if (owed.Count > 0)
            {
                Answer(queue);
                owed.RemoveAt(0);
            }

            Assert.Equal(owed.Count, queue.Count);
            Assert.Equal(Facts.Of(owed), Facts.Of(queue));
        }
    }

    private static void Answer(ReplyQueue queue)
    {
        if (queue.TryTakeMade(out _))
            return;
        var answer = queue.First switch
        {
            Request.Parse => BackendCode.ParseComplete,
            Request.Bind => BackendCode.BindComplete,
            Request.Describe => BackendCode.NoData,
            Request.FunctionCall => BackendCode.FunctionCallResponse,
            _ => BackendCode.CommandComplete,
        };
        var isEnd = queue.First is Request.Query or Request.FunctionCall or Request.Sync;
        if (queue.First != Request.Sync)
            Assert.True(queue.Received(answer));
        if (isEnd)
            Assert.True(queue.Ready(TransactionStatus.Idle));
    }

    private sealed record Facts(
        bool IsCalm,
        bool HasEarlier,
        bool IsAskedToDescribe,
        bool MayTakeAll,
        bool HasMade,
        bool IsUnsettled,
        bool IsUnnamedUnsettled
    )
    {
        internal static Facts Of(ReplyQueue queue) =>
            new(
                queue.IsCalm,
                queue.HasEarlier,
                queue.IsAskedToDescribe,
                queue.MayTakeAll,
                queue.HasMade,
                queue.IsUnsettled(default, null, any: true),
                queue.IsUnnamedUnsettled
            );

        internal static Facts Of(List<PendingRequest> owed)
        {
            var lastSync = owed.FindLastIndex(request => request.Request == Request.Sync);
            var unnamed = owed.FindLastIndex(request =>
                request.Request == Request.Query || request.UnnamedOf is not null
            );
            return new Facts(
                owed.TrueForAll(request =>
                    request.Request is Request.Parse or Request.Bind or Request.Describe or Request.Close
                ),
                owed.Exists(request => request.Request is Request.Sync or Request.Query or Request.FunctionCall),
                owed.Exists(request => request is { Request: Request.Describe, IsHidden: true }),
                owed.Exists(request => request.TakesAll),
                owed.Exists(request => request.IsMade),
                owed.Take(Math.Max(0, lastSync)).Any(request => request.IsChange),
                unnamed >= 0 && unnamed < lastSync
            );
        }
    }
}
