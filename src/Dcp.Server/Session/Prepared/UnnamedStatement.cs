using Dcp.Server.Pools;
using Dcp.Server.PreparedStatements;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>A client's unnamed statement on a server, which may have another client's.</summary>
internal static class UnnamedStatement
{
    private static readonly RejectedRequest s_dropped = new(
        ErrorFields.Error(
            SqlState.InvalidStatementName,
            "dcp no longer has this large unnamed statement: prepare it again, or give it a name"
        ),
        SqlState.InvalidStatementName
    );

    /// <summary>Records a Bind or Describe that will fail, and replaces the server's error with the reason.</summary>
    internal static void OnDroppedUsed(ServerConnection server, RequestKind request) =>
        server.Replies.OnSent(new PendingRequest { Kind = request, ResponseRewriter = s_dropped });

    /// <summary>Gives the server this client's unnamed statement, or none if the client has none.</summary>
    internal static void EnsureOnServer(ServerConnection server, ClientStatements clientStatements)
    {
        if (server.Statements.HasUnnamedFor(clientStatements))
            return;
        if (clientStatements.HasUnnamedBody)
        {
            server.Statements.SetUnnamed(clientStatements);
            server.Own.Parse(
                [],
                clientStatements.UnnamedBody,
                new() { UnnamedOwner = clientStatements, UnnamedVersion = clientStatements.UnnamedVersion }
            );
        }
        else if (!server.Statements.HasNoUnnamed)
        {
            // The server has another client's unnamed statement. Once it is closed, the error is the server's own.
            server.Statements.ClearUnnamed();
            server.Own.Close([], new() { UnnamedOwner = clientStatements });
        }
    }

    internal static void Describe(ServerConnection server, ClientStatements clientStatements)
    {
        EnsureOnServer(server, clientStatements);
        server.Own.Describe(ObjectKind.Statement, [], new() { DescribesUnnamed = true });
    }

    internal static long GetShape(ServerConnection server, ClientStatements clientStatements) =>
        server.Statements.HasUnnamedFor(clientStatements) ? server.Statements.UnnamedShapeHash : ResultShape.Unknown;
}
