using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// The SQL text of a message: in the message itself, or known since the client has prepared the statement.
/// </summary>
internal static class RequestSql
{
    /// <summary>Empty if the message has no text, or if dcp does not know it.</summary>
    /// <param name="body">If it is incomplete, so is the text.</param>
    internal static ReadOnlySpan<byte> Get(ClientSession session, FrontendCode type, ReadOnlySpan<byte> body) =>
        type == FrontendCode.Query ? body
        : !StatementHeader.TryRead(type, body, out var header) ? default
        : type == FrontendCode.Parse ? body[header.NameEnd..]
        : GetPreparedSql(session, header);

    private static ReadOnlySpan<byte> GetPreparedSql(ClientSession session, scoped in StatementHeader header) =>
        header.IsPortal || session.TrackedStatements is not { ClientStatements: var clientStatements } ? default
        : header.Name.IsEmpty
            ? clientStatements.HasUnnamedBody ? clientStatements.UnnamedBody
                : default
        : clientStatements.Find(header.Name) is { } clientStatement ? clientStatement.Statement.Body
        : default;
}
