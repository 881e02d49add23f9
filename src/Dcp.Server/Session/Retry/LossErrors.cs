using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The state in which a lost server has left its client's work.</summary>
internal enum LossOutcome : byte
{
    /// <summary>No request was running, and no transaction was open.</summary>
    NoWork,

    /// <summary>A read outside of a block. dcp makes no claim, because its analysis may miss a write.</summary>
    ReadInterrupted,

    /// <summary>The server has received nothing that commits.</summary>
    RolledBack,
    Unknown,
}

/// <summary>
/// The errors after the loss of a server. They give the outcome in the SQLSTATE and the message, because some drivers
/// hide all other fields.
/// </summary>
internal static class LossErrors
{
    /// <summary>The error after a replay with other results. Retry loops know its code.</summary>
    internal static ErrorFields CreateReplayFailure(ServerConnection server) =>
        Create(server, LossOutcome.RolledBack, "ERROR", SqlState.SerializationFailure);

    /// <summary>The error for a client whose host has stopped or crashed.</summary>
    internal static ErrorFields CreateLost(ServerConnection server, LossOutcome outcome) =>
        Create(server, outcome, "FATAL", SqlState.ConnectionFailure);

    /// <summary>
    /// The error for a client whose session may have been terminated. An error from the database, or from a proxy,
    /// keeps its code and message.
    /// </summary>
    internal static ErrorFields CreateFatal(ServerConnection server, LossOutcome outcome)
    {
        if (server.FinalMessage is not { Severity: not "WARNING" } error)
            return Create(server, outcome, "FATAL", server.ConnectionLostError.SqlState);
        if (!error.IsFatal)
            error = error.WithSeverity("FATAL");
        if (
            outcome is LossOutcome.NoWork or LossOutcome.ReadInterrupted
            || error is not { SqlState: SqlState.AdminShutdown or ['0', '8', ..], Detail: null }
        )
            return error;

        var detail =
            outcome == LossOutcome.Unknown
                ? "The outcome is unknown: the transaction may have committed."
                : "The transaction was rolled back.";
        return new([.. error.Fields, new(ErrorFieldCode.Detail, detail)]);
    }

    private static ErrorFields Create(ServerConnection server, LossOutcome outcome, string severity, string sqlState)
    {
        var message = server.ConnectionLostError.Message;
        var detail = server.FinalMessage is { } finalMessage ? $"The database reported: {finalMessage.Message}" : null;
        (sqlState, message) = outcome switch
        {
            LossOutcome.NoWork or LossOutcome.ReadInterrupted => (sqlState, message),
            LossOutcome.RolledBack => (sqlState, $"{message} (rolled back)"),
            _ => (SqlState.TransactionResolutionUnknown, $"{message} (outcome unknown, may have committed)"),
        };
        return ErrorFields.Create(severity, sqlState, message, detail);
    }
}
