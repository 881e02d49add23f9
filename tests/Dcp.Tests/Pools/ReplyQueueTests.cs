using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Tests.Pools;

public sealed class ReplyQueueTests
{
    private readonly ReplyQueue _queue = new();

    [Fact]
    public void A_simple_query_is_in_sync_again_after_ready_for_query()
    {
        Send(RequestKind.Query);
        Assert.False(_queue.IsInSync);
        Receive(BackendCode.RowDescription, BackendCode.DataRow, BackendCode.CommandComplete);
        Assert.False(_queue.IsInSync);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void An_open_transaction_is_not_in_sync()
    {
        Send(RequestKind.Query);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.InTransaction);
        Assert.False(_queue.IsBusy);
        Assert.False(_queue.IsInSync);
    }

    [Fact]
    public void An_extended_batch_without_sync_is_busy_even_when_all_is_answered()
    {
        Send(RequestKind.Parse, RequestKind.Bind, RequestKind.Describe, RequestKind.Execute);
        Receive(
            BackendCode.ParseComplete,
            BackendCode.BindComplete,
            BackendCode.RowDescription,
            BackendCode.DataRow,
            BackendCode.CommandComplete
        );
        Assert.Equal(0, _queue.Count);
        Assert.True(_queue.IsBusy);
        Send(RequestKind.Sync);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void Two_pipelined_batches_need_two_ready_for_query()
    {
        Send(RequestKind.Parse, RequestKind.Sync, RequestKind.Parse, RequestKind.Sync);
        Receive(BackendCode.ParseComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsBusy);
        Receive(BackendCode.ParseComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void An_error_skips_the_requests_up_to_the_sync()
    {
        Send(RequestKind.Parse, RequestKind.Bind, RequestKind.Execute, RequestKind.Sync, RequestKind.Query);
        Receive(BackendCode.ErrorResponse);
        ReceiveReady(TransactionStatus.Idle);
        Assert.Equal(RequestKind.Query, _queue.OldestKind);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void After_an_error_everything_up_to_the_next_sync_goes_unanswered()
    {
        Send(RequestKind.Parse);
        Receive(BackendCode.ErrorResponse);
        Send(RequestKind.Bind, RequestKind.Query, RequestKind.Execute);
        Assert.Equal(0, _queue.Count);
        Assert.True(_queue.IsBusy);
        Send(RequestKind.Sync);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_reply_without_a_request_is_out_of_sync()
    {
        Assert.False(_queue.OnResponse(BackendCode.CommandComplete));
        Assert.False(_queue.OnReadyForQuery(TransactionStatus.Idle));
        Send(RequestKind.Parse);
        Assert.False(_queue.OnResponse(BackendCode.BindComplete));
    }

    [Theory]
    [InlineData((byte)RequestKind.Query)]
    [InlineData((byte)RequestKind.FunctionCall)]
    public void ReadyForQuery_before_the_response_is_out_of_sync(byte request)
    {
        _queue.OnSent((RequestKind)request);
        Assert.False(_queue.OnReadyForQuery(TransactionStatus.Idle));
    }

    [Fact]
    public void An_unsolicited_error_completes_no_later_request()
    {
        Receive(BackendCode.ErrorResponse);
        Send(RequestKind.Query);
        Assert.False(_queue.OnReadyForQuery(TransactionStatus.Idle));
    }

    [Fact]
    public void Asynchronous_messages_are_always_in_sync()
    {
        Assert.True(_queue.OnResponse(BackendCode.NoticeResponse));
        Assert.True(_queue.OnResponse(BackendCode.ParameterStatus));
        Assert.True(_queue.OnResponse(BackendCode.NotificationResponse));
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_describe_of_a_statement_is_answered_by_its_parameters_and_its_rows()
    {
        Send(RequestKind.Describe, RequestKind.Sync);
        Receive(BackendCode.ParameterDescription, BackendCode.NoData);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_simple_copy_in_ends_with_its_ready_for_query()
    {
        Send(RequestKind.Query);
        Receive(BackendCode.CopyInResponse);
        Send(RequestKind.CopyEnd);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_Sync_sent_before_CopyInResponse_is_ignored_by_the_COPY()
    {
        Send(RequestKind.Parse, RequestKind.Bind, RequestKind.Execute, RequestKind.Sync);
        Receive(BackendCode.ParseComplete, BackendCode.BindComplete, BackendCode.CopyInResponse);
        Send(RequestKind.CopyEnd, RequestKind.Sync);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void CopyDone_does_not_end_an_extended_batch()
    {
        Send(RequestKind.Execute, RequestKind.CopyEnd);
        Assert.True(_queue.IsBatchOpen);
        Send(RequestKind.Sync);
        Assert.False(_queue.IsBatchOpen);
        Receive(BackendCode.CopyInResponse);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);

        // Only the response shows whether this Sync ends the batch.
        Send(RequestKind.Execute, RequestKind.Sync, RequestKind.CopyEnd);
        Assert.False(_queue.IsBatchOpen);
        Receive(BackendCode.CopyInResponse);
        Assert.True(_queue.IsBatchOpen);
        Send(RequestKind.Sync);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.False(_queue.IsBatchOpen);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_sync_that_a_copy_ignores_is_no_longer_pending()
    {
        Send(RequestKind.Execute, RequestKind.Sync, RequestKind.CopyEnd);
        Assert.Equal(3, _queue.Count);
        Receive(BackendCode.CopyInResponse);
        Assert.Equal(2, _queue.Count);
        Send(RequestKind.Sync);
        Receive(BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.Equal(0, _queue.Count);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void The_end_of_a_copy_that_was_sent_along_with_its_query_leaves_nothing_pending()
    {
        Send(RequestKind.Query, RequestKind.CopyEnd);
        Receive(BackendCode.CopyInResponse, BackendCode.ErrorResponse);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_sync_pipelined_after_the_end_of_a_copy_stays_pending()
    {
        Send(RequestKind.Execute, RequestKind.CopyEnd, RequestKind.Sync);
        Receive(BackendCode.CopyInResponse, BackendCode.CommandComplete);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.IsInSync);
    }

    [Fact]
    public void A_copy_that_fails_with_a_sync_inside_needs_a_resync()
    {
        Send(RequestKind.Execute);
        Receive(BackendCode.CopyInResponse);
        Send(RequestKind.Sync);
        Receive(BackendCode.ErrorResponse);
        Send(RequestKind.CopyEnd, RequestKind.Sync);
        ReceiveReady(TransactionStatus.Idle);
        Assert.True(_queue.NeedsResync);
        Assert.False(_queue.IsInSync);
    }

    [Fact]
    public void The_queue_grows_with_what_is_pending_and_keeps_its_order()
    {
        for (var i = 0; i < 100; i++)
            Send(RequestKind.Parse, RequestKind.Bind, RequestKind.Sync);
        for (var i = 0; i < 100; i++)
        {
            Receive(BackendCode.ParseComplete, BackendCode.BindComplete);
            ReceiveReady(TransactionStatus.Idle);
        }

        Assert.True(_queue.IsInSync);
    }

    private void Send(params RequestKind[] requests)
    {
        foreach (var request in requests)
            _queue.OnSent(request);
    }

    private void Receive(params BackendCode[] codes)
    {
        foreach (var code in codes)
            Assert.True(_queue.OnResponse(code), $"{code} is out of step");
    }

    private void ReceiveReady(TransactionStatus status) => Assert.True(_queue.OnReadyForQuery(status));
}
