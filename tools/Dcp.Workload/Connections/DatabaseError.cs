using System.Net.Sockets;
using Npgsql;

namespace Dcp.Workload.Connections;

/// <summary>A database or network error seen by a workload.</summary>
/// <param name="SqlState">The SQLSTATE, or <see cref="NoSqlState"/> when the server sent none.</param>
/// <param name="EndsSession">True if the server closed the connection after this error.</param>
internal sealed record DatabaseError(string SqlState, string Message, bool EndsSession = false)
{
    /// <summary>Marks a connection that was lost or failed to open without an error from the server.</summary>
    public const string NoSqlState = "-----";

    /// <summary>
    /// True if the transaction can be retried: 40001 (serialization failure) or 40P01 (deadlock). After 40003 it
    /// cannot, because it may have committed.
    /// </summary>
    public bool IsRetryable =>
        !EndsSession && SqlState is (PostgresErrorCodes.SerializationFailure or PostgresErrorCodes.DeadlockDetected);

    /// <summary>
    /// True if the run cannot succeed: a missing table, column or privilege, a syntax error (all class 42), or a
    /// missing prepared statement (26000).
    /// </summary>
    public bool IsFatalToRun =>
        SqlState.StartsWith("42", StringComparison.Ordinal) || SqlState == PostgresErrorCodes.InvalidSqlStatementName;

    /// <summary>Formats the message, with the SQLSTATE if there is one.</summary>
    public string Describe() => SqlState == NoSqlState ? Message : $"{Message} (SQLSTATE {SqlState})";

    /// <summary>
    /// True for database and network errors, which are results of the run rather than bugs.
    /// </summary>
    public static bool IsExpected(Exception exception) =>
        exception is NpgsqlException or SocketException or IOException or TimeoutException;

    public static DatabaseError From(Exception exception) =>
        exception is PostgresException e
            ? new DatabaseError(e.SqlState, e.MessageText, e.InvariantSeverity is "FATAL" or "PANIC")
            : new DatabaseError(NoSqlState, (exception.InnerException ?? exception).Message);
}
