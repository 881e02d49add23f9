namespace Dcp.Tests.Simulation.Commits;

/// <summary>Something that a client saw through dcp, and could not have seen on a direct connection.</summary>
internal enum ViolationKind
{
    WriteAppliedTwice,
    AcknowledgedWriteMissing,

    /// <summary>
    /// COMMIT got the tag ROLLBACK and no error, although the block had not failed in an ordinary way. Many drivers
    /// report that as success.
    /// </summary>
    LostTransactionCommitsSilently,

    /// <summary>A write is committed although the client rolled it back, never committed it, or got an error.</summary>
    RolledBackWriteCommitted,

    /// <summary>A write is committed although dcp's error says that it was rolled back.</summary>
    FalseRollbackReport,
    PartialTransaction,

    /// <summary>A valid BEGIN, SAVEPOINT, RELEASE or ROLLBACK failed, and the connection stayed open.</summary>
    TransactionControlFailed,

    /// <summary>A statement succeeded that PostgreSQL refuses, or a response has the wrong tags or error.</summary>
    ImpossibleResponse,
    ImpossibleStatus,
    ConnectedAfterUnknownOutcome,
    ConnectedAfterLoss,

    /// <summary>A client that is idle in its transaction was not disconnected when its server was lost.</summary>
    IdleClientNotDisconnected,
    ClientHangs,

    /// <summary>The world threw an exception, or dcp logged an internal error or leaked something.</summary>
    InternalError,
}

internal sealed record Violation(ViolationKind Kind, string Description);
