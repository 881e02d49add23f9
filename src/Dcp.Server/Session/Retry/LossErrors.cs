using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The state in which a lost server has left its client's work.</summary>
internal enum LossOutcome : byte
{
    /// <summary>No request was running, and no transaction was open.</summary>
    NoWork,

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
    /// <summary>The error for a client that stays connected.</summary>
    /// <param name="invitesRetry">A retry loop should run the transaction again, if it was rolled back.</param>
    internal static ErrorFields CreateError(ServerConnection server, LossOutcome outcome, bool invitesRetry) =>
        Create(server, outcome, "ERROR", invitesRetry ? SqlState.SerializationFailure : SqlState.ConnectionFailure);

    /// <summary>
    /// The error for a client that is disconnected. An error from the database keeps its code and message.
    /// </summary>
    internal static ErrorFields CreateFatal(ServerConnection server, LossOutcome outcome)
    {
        if (server.FinalMessage is not { Severity: not "WARNING" } error)
            return Create(server, outcome, "FATAL", server.ConnectionLostError.SqlState);
        if (outcome == LossOutcome.NoWork || error is not { SqlState: SqlState.AdminShutdown, Detail: null })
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
        return outcome switch
        {
            LossOutcome.NoWork => ErrorFields.Create(severity, sqlState, message, detail),
            LossOutcome.RolledBack => ErrorFields.Create(severity, sqlState, $"{message} (rolled back)", detail),
            _ => ErrorFields.Create(
                severity,
                SqlState.TransactionResolutionUnknown,
                $"{message} (outcome unknown, may have committed)",
                detail
            ),
        };
    }
}
