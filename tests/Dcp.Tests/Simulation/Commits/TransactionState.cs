using System.Collections.Immutable;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Commits;

/// <summary>
/// PostgreSQL's rules for the transactions of one connection. The database follows them, and the checker uses them to
/// find out what a client's responses would mean on a direct connection.
/// </summary>
/// <param name="Pending">
/// The tokens that are not committed yet. With the status Idle, they belong to the request's implicit transaction.
/// </param>
/// <param name="Savepoints">Each savepoint and the tokens that were pending at it, oldest first.</param>
internal sealed record TransactionState(
    TransactionStatus Status,
    ImmutableArray<int> Committed,
    ImmutableArray<int> Pending,
    ImmutableArray<(string Name, ImmutableArray<int> Pending)> Savepoints
)
{
    internal static TransactionState Initial { get; } = new(TransactionStatus.Idle, [], [], []);

    /// <summary>Returns the SQLSTATE with which PostgreSQL refuses the statement, or null if it runs.</summary>
    internal string? GetRefusal(Statement statement) =>
        (statement.Kind, Status) switch
        {
            (StatementKind.Commit or StatementKind.Rollback, _) => null,
            (not StatementKind.RollbackTo, TransactionStatus.Failed) => SqlState.InFailedTransaction,
            (StatementKind.Savepoint or StatementKind.Release or StatementKind.RollbackTo, TransactionStatus.Idle) =>
                "25P01",
            (StatementKind.Release or StatementKind.RollbackTo, _) when FindSavepoint(statement) < 0 => "3B001",
            (StatementKind.Call, TransactionStatus.InTransaction) => "2D000",
            (StatementKind.CommitPrepared, TransactionStatus.InTransaction) => "25001",
            _ => null,
        };

    /// <summary>Returns the state after a statement that has succeeded.</summary>
    internal TransactionState Apply(Statement statement) =>
        statement.Kind switch
        {
            StatementKind.Begin => this with { Status = TransactionStatus.InTransaction },
            StatementKind.Commit when Status != TransactionStatus.Failed => Commit(),
            StatementKind.Commit or StatementKind.Rollback => RollBack(),
            StatementKind.Savepoint => this with { Savepoints = Savepoints.Add((statement.Name, Pending)) },
            StatementKind.Release => this with { Savepoints = Savepoints[..FindSavepoint(statement)] },
            StatementKind.RollbackTo => RollBackTo(FindSavepoint(statement)),
            _ when statement.Writes.Length == 1 => Insert(statement.Token),
            StatementKind.Call => Insert(statement.Token).Commit().Insert(statement.Token + 1),
            _ => this,
        };

    /// <summary>Returns the state after an error. A COMMIT ends the block even if it fails.</summary>
    internal TransactionState Fail(Statement? statement = null) =>
        Status == TransactionStatus.Idle || statement?.Kind == StatementKind.Commit
            ? RollBack()
            : this with
            {
                Status = TransactionStatus.Failed,
            };

    /// <summary>Commits the implicit transaction of a query or a batch.</summary>
    internal TransactionState EndRequest() => Status == TransactionStatus.Idle ? Commit() : this;

    internal TransactionState Insert(int token) => this with { Pending = Pending.Add(token) };

    internal TransactionState Commit() => Initial with { Committed = Committed.AddRange(Pending) };

    internal TransactionState RollBack() => Initial with { Committed = Committed };

    private TransactionState RollBackTo(int index) =>
        new(TransactionStatus.InTransaction, Committed, Savepoints[index].Pending, Savepoints[..(index + 1)]);

    /// <summary>A newer savepoint hides an older one of the same name.</summary>
    private int FindSavepoint(Statement statement) =>
        Array.FindLastIndex([.. Savepoints], savepoint => savepoint.Name == statement.Name);
}
