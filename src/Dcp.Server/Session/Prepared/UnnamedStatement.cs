using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A client's unnamed statement on a server, which may have another client's.</summary>
internal static class UnnamedStatement
{
    /// <summary>Gives the server this client's unnamed statement, or none if the client has none.</summary>
    internal static void EnsureOnServer(ServerConnection server, ClientStatements clientStatements)
    {
        if (server.Statements.HasUnnamedFor(clientStatements))
            return;
        if (clientStatements.HasUnnamedBody)
        {
            server.Statements.SetUnnamed(clientStatements);
            StatementHeader.WriteParse(server.Connection!, [], clientStatements.UnnamedBody);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Kind = RequestKind.Parse,
                    IsInternal = true,
                    UnnamedOwner = clientStatements,
                    UnnamedVersion = clientStatements.UnnamedVersion,
                }
            );
        }
        else if (!server.Statements.HasNoUnnamed)
        {
            // The server has another client's unnamed statement. Once it is closed, the error is the server's own.
            server.Statements.ClearUnnamed();
            FrontendMessages.WriteClose(server.Connection!, ObjectKind.Statement, []);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Kind = RequestKind.Close,
                    IsInternal = true,
                    UnnamedOwner = clientStatements,
                }
            );
        }
    }

    internal static void Describe(ServerConnection server, ClientStatements clientStatements)
    {
        EnsureOnServer(server, clientStatements);
        FrontendMessages.WriteDescribe(server.Connection!, ObjectKind.Statement, []);
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = RequestKind.Describe,
                IsInternal = true,
                DescribesUnnamed = true,
            }
        );
    }

    internal static long GetShape(ServerConnection server, ClientStatements clientStatements) =>
        server.Statements.HasUnnamedFor(clientStatements) ? server.Statements.UnnamedShapeHash : ResultShape.Unknown;
}
