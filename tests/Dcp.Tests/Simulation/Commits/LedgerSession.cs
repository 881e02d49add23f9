using Dcp.Tests.Simulation.Scripted;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>The rows and the tag of a statement, or its error.</summary>
internal readonly record struct StatementResult(string Tag, IEnumerable<string?[]> Rows, ErrorFields? Error)
{
    internal static StatementResult Success(string tag, params IEnumerable<string?[]> rows) => new(tag, rows, null);

    internal static StatementResult Failed(ErrorFields error) => new("", [], error);

    internal static StatementResult Failed(string sqlState, string message) =>
        Failed(ErrorFields.Error(sqlState, message));
}

/// <summary>Executes the statements of one <see cref="LedgerBackend"/>, and commits their tokens.</summary>
internal sealed class LedgerSession(LedgerHost host, LedgerBackend backend)
{
    internal const string ReadOnlySqlState = "25006";

    private static readonly Dictionary<string, string> s_noSqlStatements = [];

    private TransactionState _state = TransactionState.Initial;
    private bool _isReadOnlyBlock;

    internal ScriptedParameters Parameters { get; } = new(host.Defaults);

    /// <summary>The texts of the prepared statements, by name.</summary>
    internal Dictionary<string, string> Prepared { get; } = [];

    internal TransactionStatus Status => _state.Status;

    /// <summary>Runs a statement. The caller reports an error back through <see cref="Fail"/>.</summary>
    internal async Task<StatementResult> ExecuteAsync(ScriptedStatement sql)
    {
        if (GetRefusal(sql.Text) is { } sqlState)
            return StatementResult.Failed(sqlState, "the transaction's state does not allow this statement");
        return Statement.Parse(sql.Text) switch
        {
            { UsesData: true } statement => await UseDataAsync(statement),
            { IsTransactionControl: true } statement => ControlTransaction(statement),
            _ => ExecuteUtility(sql),
        };
    }

    /// <summary>Any other SQL is refused like SET: only in a failed block.</summary>
    internal string? GetRefusal(string sql) => _state.GetRefusal(Statement.Parse(sql) ?? new(StatementKind.Set));

    internal void Fail() => MoveTo(_state.Fail());

    /// <summary>Commits the request's implicit transaction, and returns the error if that fails.</summary>
    internal ErrorFields? EndRequest() => MoveTo(_state.EndRequest());

    private StatementResult ControlTransaction(Statement statement)
    {
        var wasInBlock = Status != TransactionStatus.Idle;
        var tag =
            statement.Kind == StatementKind.Commit && Status == TransactionStatus.Failed ? "ROLLBACK" : statement.Tag;
        var error = MoveTo(_state.Apply(statement));
        if (statement.Kind == StatementKind.Begin)
            _isReadOnlyBlock |= statement.Name.Contains("READ ONLY", StringComparison.OrdinalIgnoreCase);
        if (!wasInBlock && Status != TransactionStatus.Idle)
            Parameters.BeginTransaction();
        else if (wasInBlock && Status == TransactionStatus.Idle)
            Parameters.EndTransaction(committed: tag != "ROLLBACK" && error is null);
        return error is null ? StatementResult.Success(tag) : StatementResult.Failed(error);
    }

    private async Task<StatementResult> UseDataAsync(Statement statement)
    {
        var (token, entry) = (statement.Token, host.Ledger[statement.Token]);
        entry.Attempts.Add(backend.Link);
        if (statement.Writes.Length > 0 && (_isReadOnlyBlock || host.IsStandby))
            return StatementResult.Failed(ReadOnlySqlState, "cannot write in a read-only transaction");

        if (statement.Kind == StatementKind.Copy && !await backend.TryReceiveCopyAsync())
            return StatementResult.Failed(SqlState.ProtocolViolation, "the COPY is incomplete");

        // A procedure has already committed when it takes its time or fails.
        if (statement.Kind == StatementKind.Call && MoveTo(_state.Insert(token++).Commit()) is { } commitError)
            return StatementResult.Failed(commitError);
        if (!await backend.TryWorkAsync(entry.Duration))
            return StatementResult.Failed(SqlState.QueryCanceled, "canceling statement due to user request");
        if (entry.TakeStatementError() is { } error)
            return StatementResult.Failed(error);
        if (statement.Writes.Length > 0)
            _state = _state.Insert(token);
        return statement.Kind switch
        {
            _ when !statement.HasRows => StatementResult.Success(statement.Tag),
            StatementKind.ChangingRead => StatementResult.Success(
                "SELECT 1",
                [
                    [$"{entry.Attempts.Count}"],
                ]
            ),
            _ => StatementResult.Success(
                "SELECT 1",
                [
                    [$"{token}"],
                ]
            ),
        };
    }

    /// <summary>Runs SET, DEALLOCATE, and the statements that dcp sends for itself.</summary>
    private StatementResult ExecuteUtility(ScriptedStatement sql)
    {
        if (ScriptedProbes.GetRows(sql, Parameters, [], s_noSqlStatements, host.Schema) is { } rows)
            return StatementResult.Success("SELECT", rows);
        var (name, value) = (sql.Argument(0), sql.Argument(1));
        switch (sql.Verb)
        {
            case "set" or "set_config":
                Parameters.Set(name, value);
                return sql.HasRows
                    ? StatementResult.Success(
                        "SELECT 1",
                        [
                            [value],
                        ]
                    )
                    : StatementResult.Success("SET");
            case "reset" when sql.IsAll:
                Parameters.ResetAll();
                return StatementResult.Success("RESET");
            case "reset":
                Parameters.Reset(name);
                return StatementResult.Success("RESET");
            case "deallocate" when sql.IsAll:
                DeallocateAll();
                return StatementResult.Success("DEALLOCATE ALL");
            case "deallocate":
                return Prepared.Remove(name)
                    ? StatementResult.Success("DEALLOCATE")
                    : StatementResult.Failed(SqlState.InvalidStatementName, "no such prepared statement");
            case "discard" when sql.IsAll:
                DeallocateAll();
                Parameters.ResetAll();
                return StatementResult.Success("DISCARD ALL");
            case "discard" or "close" or "unlisten":
                return StatementResult.Success(sql.Text.ToUpperInvariant());
            default:
                return StatementResult.Failed(SqlState.SyntaxError, $"syntax error at \"{sql.Verb}\"");
        }
    }

    private void DeallocateAll()
    {
        foreach (var name in Prepared.Keys.Where(name => name.Length > 0).ToArray())
            Prepared.Remove(name);
    }

    /// <summary>Enters the state, and writes its commits to the ledger. A conflict rolls them back instead.</summary>
    private ErrorFields? MoveTo(TransactionState next)
    {
        _isReadOnlyBlock &= next.Status != TransactionStatus.Idle;
        _state = next with { Committed = [] };
        foreach (var token in next.Committed)
        {
            if (host.Ledger[token].TakeCommitError() is { } error)
                return error;
        }

        foreach (var token in next.Committed)
            host.Ledger[token].CommitCount++;
        if (next.Committed.Length > 0)
            backend.Link.Record($"COMMITS {string.Join(", ", next.Committed)}");
        return null;
    }
}
