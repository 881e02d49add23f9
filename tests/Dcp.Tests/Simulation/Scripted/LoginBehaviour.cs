using Dcp.Net;
using Dcp.Wire;

namespace Dcp.Tests.Simulation.Scripted;

/// <summary>Behavior of a scripted database at a login.</summary>
internal enum LoginBehaviour
{
    /// <summary>As PostgreSQL does.</summary>
    Normal,

    /// <summary>Takes the startup packet and never answers.</summary>
    Silent,

    /// <summary>Closes the connection instead of answering.</summary>
    Close,

    /// <summary>Accepts the login, and closes the connection immediately afterwards.</summary>
    CloseAfterLogin,

    /// <summary>Accepts the login, and sends the error of idle_session_timeout with the response.</summary>
    TimedOut,

    /// <summary>Accepts the login, and sends a notice with the response.</summary>
    Notice,

    /// <summary>Accepts the login, and sends a warning about the user's password before it is ready.</summary>
    Warning,

    /// <summary>Accepts the login, and adds a message that is not allowed there.</summary>
    UnexpectedMessage,

    /// <summary>Answers in another protocol.</summary>
    Garbage,
}

internal static class LoginBehaviours
{
    /// <summary>Writes the message that follows the login's ReadyForQuery, if there is one.</summary>
    internal static void WriteAfterLogin(this LoginBehaviour behaviour, Connection connection)
    {
        if (behaviour == LoginBehaviour.Notice)
            BackendMessages.WriteNoticeResponse(connection, ErrorFields.Create("NOTICE", "00000", "welcome"));
        else if (behaviour == LoginBehaviour.TimedOut)
            BackendMessages.WriteErrorResponse(connection, ErrorFields.Fatal(SqlState.IdleSessionTimeout, "too idle"));
        else if (behaviour == LoginBehaviour.UnexpectedMessage)
            BackendMessages.WriteReadyForQuery(connection, TransactionStatus.Idle);
    }
}
