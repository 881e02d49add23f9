using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// Follows one client's responses through PostgreSQL's rules, and compares the commits that they imply with the ledger.
/// It knows nothing about the faults or about dcp's state.
/// </summary>
internal sealed class ResponseChecker(ClientView client, Ledger ledger, bool replaysTransactions)
{
    private readonly List<Violation> _violations = [];

    /// <summary>Tokens that may or may not be committed, whatever has happened to the others.</summary>
    private readonly HashSet<int> _undecidedTokens = [];

    /// <summary>Tokens that an error from dcp has declared rolled back.</summary>
    private readonly HashSet<int> _disownedTokens = [];
    private TransactionState _state = TransactionState.Initial;

    /// <summary>The block has failed in a way that would have ended a direct connection.</summary>
    private bool _isBlockLost;

    /// <summary>BEGIN has failed, so the client's statements run outside of the block they were written for.</summary>
    private bool _isBlockImagined;

    internal List<Violation> Check()
    {
        var answered = client.Exchanges.TakeWhile(exchange => exchange.Response.IsComplete).ToArray();
        foreach (var exchange in answered)
            CheckAnswered(exchange);
        CompareWithLedger(GetPossibleCommits(client.Exchanges[answered.Length..]));
        if (client.HasHung)
            Report(ViolationKind.ClientHangs, "got no response");
        if (client.HasOutlivedServer && !replaysTransactions)
            Report(ViolationKind.IdleClientNotDisconnected, "stayed in a transaction whose server had gone");
        return _violations;
    }

    private static bool ReportsRollback(ErrorFields? error) =>
        error is not null
        && (
            error.Message.Contains("(rolled back)", StringComparison.Ordinal)
            || error.Detail?.Contains("was rolled back", StringComparison.Ordinal) == true
        );

    /// <summary>Applications run a request again after such an error, so it must not commit.</summary>
    private static bool ImpliesRollback(ErrorFields? error) =>
        error is not null
        && (
            error.SqlState == SqlState.QueryCanceled
            || error.Message == StopRequest.Killed.Reason.Text
            || error.Message == StopRequest.ServerShutdown.Reason.Text
        );

    private void CheckAnswered(Exchange exchange)
    {
        var (request, response) = exchange;
        var remaining = ApplyTags(exchange);
        if (response.Error is { } error)
            ApplyError(error, remaining);
        else if (remaining.Length > 0 || response.Tags.Count > request.Statements.Length)
            Report(ViolationKind.ImpossibleResponse, $"got {response.Tags.Count} tags for {request}");
        _state = _state.EndRequest();
        if (response.Status != _state.Status)
            Report(ViolationKind.ImpossibleStatus, $"got {response.Status} instead of {_state.Status} for {request}");

        // Following a wrong status keeps one fault from causing further reports.
        if (response.Status == TransactionStatus.Idle && !_isBlockImagined)
            _state = _state.RollBack();
        ForgetEndedBlock();
    }

    private void ForgetEndedBlock()
    {
        if (_state.Status == TransactionStatus.Idle)
            (_isBlockLost, _isBlockImagined) = (false, false);
    }

    /// <summary>Applies the statements that have succeeded, and returns the others.</summary>
    private Statement[] ApplyTags(Exchange exchange)
    {
        foreach (var (statement, tag) in exchange.Request.Statements.Zip(exchange.Response.Tags))
        {
            if (_state.GetRefusal(statement) is { } sqlState)
            {
                Report(ViolationKind.ImpossibleResponse, $"got {tag} instead of {sqlState} for {statement.Sql}");
                continue;
            }

            var hasFailed = _state.Status == TransactionStatus.Failed;
            if (statement.Kind == StatementKind.Commit && tag != statement.Tag && (_isBlockLost || !hasFailed))
            {
                Report(ViolationKind.LostTransactionCommitsSilently, $"got the tag {tag} and no error for COMMIT");
                _state = _state.RollBack();
            }
            else if (statement.Kind == StatementKind.Commit && tag == statement.Tag && hasFailed)
            {
                Report(ViolationKind.ImpossibleResponse, "got the tag COMMIT in a failed block");
            }

            _state = _state.Apply(statement);
            ForgetEndedBlock();
        }

        return [.. exchange.Request.Statements.Skip(exchange.Response.Tags.Count)];
    }

    /// <param name="remaining">The statements without a tag. It is empty if an implicit commit has failed.</param>
    private void ApplyError(ErrorFields error, Statement[] remaining)
    {
        var statement = remaining.FirstOrDefault();
        var tokens = _state.Pending.Concat(remaining.SelectMany(one => one.Writes));
        if (error.SqlState == SqlState.TransactionResolutionUnknown)
        {
            Report(ViolationKind.ConnectedAfterUnknownOutcome, $"stayed connected after {error}");
            _undecidedTokens.UnionWith(tokens);
        }
        else if (ReportsRollback(error) || error.SqlState == SqlState.ConnectionFailure)
        {
            if (!replaysTransactions)
                Report(ViolationKind.ConnectedAfterLoss, $"stayed connected after {error}");
            _disownedTokens.UnionWith(tokens);
            _isBlockLost = true;
        }
        else if (error.SqlState == LedgerSession.ReadOnlySqlState || error.IsFatal)
        {
            Report(ViolationKind.ImpossibleResponse, $"stayed connected after {error}");
        }
        else if (statement?.Kind == StatementKind.Call && _state.Status == TransactionStatus.Idle)
        {
            _undecidedTokens.Add(statement.Token);
        }

        if (statement is not null && !MayFail(statement))
        {
            Report(ViolationKind.TransactionControlFailed, $"stayed connected after {error} for {statement.Sql}");
            _isBlockLost = true;

            // Drivers assume that BEGIN succeeds.
            if (statement.Kind == StatementKind.Begin)
            {
                (_state, _isBlockImagined) = (_state.RollBack().Apply(statement), true);
                return;
            }
        }

        _state = _state.Fail(statement);
    }

    /// <summary>COMMIT can always fail: it checks deferred constraints, and a lost block must not commit.</summary>
    private bool MayFail(Statement statement) =>
        !statement.IsTransactionControl
        || statement.Kind == StatementKind.Commit
        || _state.GetRefusal(statement) is not null;

    /// <summary>Returns each set of tokens that the client may have committed, given its unanswered requests.</summary>
    private List<int[]> GetPossibleCommits(List<Exchange> unanswered)
    {
        List<Statement[]> requests = [.. unanswered.Select(ApplyTags)];
        var isInterrupted = ImpliesRollback(client.FatalError);

        // dcp makes no claim for a write that the catalog hides.
        if (isInterrupted)
            _undecidedTokens.UnionWith(
                from exchange in unanswered
                from statement in exchange.Request.Statements
                where statement.Kind == StatementKind.HiddenWrite
                select statement.Token
            );
        if (isInterrupted || ReportsRollback(client.FatalError))
        {
            _disownedTokens.UnionWith(
                _state.Pending.Concat(requests.SelectMany(one => one).SelectMany(one => one.Writes))
            );
            requests.Clear();
        }

        return [.. PossibleOutcomes.Find(_state, requests).Select(tokens => tokens.Except(_undecidedTokens).ToArray())];
    }

    private void CompareWithLedger(List<int[]> possibleCommits)
    {
        var writes = client.Exchanges.SelectMany(one => one.Request.Statements).SelectMany(one => one.Writes).ToArray();
        var committed = writes.Where(token => ledger[token].CommitCount > 0).Except(_undecidedTokens).ToHashSet();
        Report(ViolationKind.WriteAppliedTwice, writes.Where(token => ledger[token].CommitCount > 1));
        if (possibleCommits.Exists(committed.SetEquals))
            return;

        var missing = possibleCommits[0]
            .Where(token => possibleCommits.All(one => one.Contains(token)))
            .Except(committed)
            .ToArray();
        var extra = committed.Except(possibleCommits.SelectMany(tokens => tokens)).ToArray();
        Report(ViolationKind.AcknowledgedWriteMissing, missing);
        Report(ViolationKind.FalseRollbackReport, extra.Intersect(_disownedTokens));
        Report(ViolationKind.RolledBackWriteCommitted, extra.Except(_disownedTokens));
        if (missing.Length == 0 && extra.Length == 0)
            Report(ViolationKind.PartialTransaction, committed);
    }

    private void Report(ViolationKind kind, IEnumerable<int> tokens)
    {
        if (string.Join(", ", tokens) is { Length: > 0 } list)
            Report(kind, $"wrote {list}");
    }

    private void Report(ViolationKind kind, string description) =>
        _violations.Add(new(kind, $"{client.Name} {description}"));
}
