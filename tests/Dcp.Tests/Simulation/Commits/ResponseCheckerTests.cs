using System.Buffers;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>A correct pooler gives the checker nothing to report, so these tests give it wrong histories.</summary>
public sealed class ResponseCheckerTests
{
    private const string Insert1 = "insert into ledger select 1";
    private const string Insert2 = "insert into ledger select 2";

    private readonly ClientView _client = new("client");

    [Theory]
    [InlineData("", 1, 2)]
    [InlineData("AcknowledgedWriteMissing", 1)]
    [InlineData("WriteAppliedTwice", 1, 2, 2)]
    public void An_acknowledged_transaction_is_committed_once(string expected, params int[] commits)
    {
        Add($"begin; {Insert1}; {Insert2}; commit", "BEGIN INSERT INSERT COMMIT", TransactionStatus.Idle);

        Assert.Equal(expected, Check(commits));
    }

    [Theory]
    [InlineData("")]
    [InlineData("", 1, 2)]
    [InlineData("PartialTransaction", 2)]
    public void A_transaction_in_doubt_is_committed_whole_or_not_at_all(string expected, params int[] commits)
    {
        Add($"begin; {Insert1}", "BEGIN INSERT", TransactionStatus.InTransaction);
        Add($"{Insert2}; commit", "", status: null);

        Assert.Equal(expected, Check(commits));
    }

    [Theory]
    [InlineData("")]
    [InlineData("FalseRollbackReport", 1)]
    public void A_write_that_is_reported_as_rolled_back_is_not_committed(string expected, params int[] commits)
    {
        Add(Insert1, "", status: null);
        _client.FatalError = ErrorFields.Fatal(SqlState.ConnectionFailure, "server conn crashed? (rolled back)");

        Assert.Equal(expected, Check(commits));
    }

    [Theory]
    [InlineData("", 1)]
    [InlineData("RolledBackWriteCommitted", 1, 2)]
    public void A_rollback_returns_to_the_newest_savepoint_of_its_name(string expected, params int[] commits)
    {
        Add($"begin; savepoint a; {Insert1}", "BEGIN SAVEPOINT INSERT", TransactionStatus.InTransaction);
        Add($"savepoint a; {Insert2}", "SAVEPOINT INSERT", TransactionStatus.InTransaction);
        Add("rollback to savepoint a; commit", "ROLLBACK COMMIT", TransactionStatus.Idle);

        Assert.Equal(expected, Check(commits));
    }

    [Theory]
    [InlineData("", "duplicate key")]
    [InlineData("LostTransactionCommitsSilently", "server conn crashed? (rolled back)")]
    public void Only_a_block_that_has_really_failed_answers_commit_with_a_tag(string expected, string message)
    {
        Add($"begin; {Insert1}", "BEGIN INSERT", TransactionStatus.InTransaction);
        Add("deallocate s1", "", TransactionStatus.Failed, ErrorFields.Error(SqlState.InternalError, message));
        Add("commit", "ROLLBACK", TransactionStatus.Idle);

        Assert.Equal(expected, Check([]));
    }

    [Fact]
    public void A_canceled_begin_lets_the_rest_of_its_pipeline_commit()
    {
        Add("begin", "", TransactionStatus.Idle, ErrorFields.Error(SqlState.QueryCanceled, "canceled"));
        Add(Insert1, "INSERT", TransactionStatus.Idle);
        Add("rollback", "ROLLBACK", TransactionStatus.Idle);

        Assert.Equal("TransactionControlFailed ImpossibleStatus RolledBackWriteCommitted", Check([1]));
    }

    /// <param name="status">Null if the connection ends before ReadyForQuery.</param>
    private void Add(string sql, string tags, TransactionStatus? status, ErrorFields? error = null)
    {
        ArrayBufferWriter<byte> output = new();
        foreach (var tag in tags.Split(' ', StringSplitOptions.RemoveEmptyEntries))
            BackendMessages.WriteCommandComplete(output, tag);
        if (error is not null)
            BackendMessages.WriteErrorResponse(output, error);
        if (status is not null)
            BackendMessages.WriteReadyForQuery(output, status.Value);

        SimResponse response = new();
        for (MessageCursor messages = new(output.WrittenSpan); messages.TryReadResponse(out var code, out var body); )
            response.HandleMessage(code, body);
        Statement[] statements = [.. sql.Split("; ").Select(text => Statement.Parse(text)!)];
        _client.Exchanges.Add(new(new(Protocol.Simple, statements), response));
    }

    private string Check(int[] commits)
    {
        Ledger ledger = new();
        for (var i = 0; i < 2; i++)
            ledger.Add(TimeSpan.Zero, Failure.None);
        foreach (var token in commits)
            ledger[token].CommitCount++;
        var violations = new ResponseChecker(_client, ledger, replaysTransactions: true).Check();
        return string.Join(' ', violations.Select(violation => violation.Kind).Distinct());
    }
}
