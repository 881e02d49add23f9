using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A client's unnamed statement on a server, which may have another client's.</summary>
internal static class UnnamedStatement
{
    /// <summary>Gives the server this client's unnamed statement, or none if the client has none.</summary>
    internal static void Ensure(ServerConnection server, ClientStatements client)
    {
        if (server.Statements.HasUnnamedFor(client))
            return;
        if (client.HasUnnamedBody)
        {
            server.Statements.SetUnnamed(client);
            StatementHeader.WriteParse(server.Connection!, [], client.Unnamed);
            server.Replies.OnSent(
                new PendingRequest
                {
                    Request = Request.Parse,
                    IsInternal = true,
                    UnnamedOwner = client,
                    UnnamedVersion = client.UnnamedVersion,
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
                    Request = Request.Close,
                    IsInternal = true,
                    UnnamedOwner = client,
                }
            );
        }
    }

    internal static void Describe(ServerConnection server, ClientStatements client)
    {
        Ensure(server, client);
        FrontendMessages.WriteDescribe(server.Connection!, ObjectKind.Statement, []);
        server.Replies.OnSent(
            new PendingRequest
            {
                Request = Request.Describe,
                IsInternal = true,
                DescribesUnnamed = true,
            }
        );
    }

    internal static long GetShape(ServerConnection server, ClientStatements client) =>
        server.Statements.HasUnnamedFor(client) ? server.Statements.UnnamedShape : ResultShape.Unknown;
}
