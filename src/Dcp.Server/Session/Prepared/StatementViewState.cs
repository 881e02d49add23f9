namespace Dcp.Server.Session;

/// <summary>
/// The state of a server that shows a client its own statements (<see cref="PreparedStatementsView"/>).
/// </summary>
internal enum StatementViewState : byte
{
    /// <summary>The server knows the client's statements by dcp's names.</summary>
    Closed,

    /// <summary>The server knows them by the client's names, for the next request.</summary>
    Ready,

    /// <summary>The request has begun. Statements that it prepares also get the client's names.</summary>
    InUse,
}
