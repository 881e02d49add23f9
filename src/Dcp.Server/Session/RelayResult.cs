namespace Dcp.Server.Session;

/// <summary>The reason why a relay stopped passing bytes. dcp's own steps have a <see cref="StepOutcome"/>.</summary>
internal enum RelayResult : byte
{
    /// <summary>Nothing stops the relay, so it continues with the next message.</summary>
    Accepted,

    /// <summary>All input was handled, or its rest is incomplete.</summary>
    NeedInput,

    /// <summary>The other side accepts no data now, or dcp is suspended.</summary>
    Blocked,

    /// <summary>The input begins with a request, and the client has no server.</summary>
    NeedServer,

    /// <summary>The input begins with a message whose meaning depends on responses that have not arrived yet.</summary>
    NeedResponses,

    /// <summary>The input begins with a request that has not been sent, and the client has a server.</summary>
    NextRequest,

    /// <summary>The response to the intercepted request is unread, and the request has to run again.</summary>
    RetryDue,

    /// <summary>The intercepted request is answered, but the client has not been told of its end.</summary>
    ResponseComplete,

    /// <summary>The Sync of refused requests has arrived, and ReadyForQuery is due.</summary>
    Rejected,

    /// <summary>The server has no pending replies and is outside a transaction.</summary>
    InSync,

    /// <summary>The server has no pending replies and is in a transaction.</summary>
    InTransaction,

    /// <summary>The client has sent Terminate.</summary>
    Terminated,

    /// <summary>The client has sent a message that the protocol does not allow here.</summary>
    ClientViolation,

    /// <summary>The client has sent a message with an invalid length.</summary>
    BadLength,

    /// <summary>The server has sent a reply that matches no request.</summary>
    ServerViolation,

    /// <summary>The server has closed its connection, or has sent its final message.</summary>
    ServerLost,

    /// <summary>The session has ended, and its reason is set.</summary>
    SessionEnded,
}
