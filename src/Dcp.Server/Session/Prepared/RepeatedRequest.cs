using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>The prepared statements of a request that is put back into the input.</summary>
internal static class RepeatedRequest
{
    /// <summary>
    /// Forgets the statements that a request prepares by name, before it runs again. They have survived its failure,
    /// and preparing them again would fail.
    /// </summary>
    /// <param name="server">The server that runs it again; null if that is another one.</param>
    internal static void ForgetPrepared(ClientSession session, ServerConnection? server, ReadOnlySpan<byte> request)
    {
        for (MessageCursor messages = new(request); messages.TryRead(out var type, out var body); )
        {
            if (
                type != FrontendCode.Parse
                || !StatementHeader.TryRead(type, body, out var header)
                || header.Name.IsEmpty
            )
                continue;
            if (session.TrackedStatements is not { } statements)
            {
                if (server is not null)
                    StatementAliases.SendClose(server, header.Name);
            }
            else if (statements.ClientStatements.Find(header.Name) is { HasDuplicateParse: false } clientStatement)
            {
                statements.ClientStatements.Remove(clientStatement);
            }
        }
    }
}
