using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// A request that dcp refuses. The server receives one that fails instead, so that the transaction fails too. The
/// client gets dcp's reason as the error.
/// </summary>
internal sealed class RefusedRequest : Rewording
{
    private readonly ErrorFields _refusal;
    private readonly string _expected;

    private RefusedRequest(ErrorFields refusal, string expected)
    {
        _refusal = refusal;
        _expected = expected;
    }

    private static ReadOnlySpan<byte> Name => "PGBOUNCER_refused"u8;

    /// <summary>A statement that fails on the server, and shows the reason in its log.</summary>
    private static ReadOnlySpan<byte> Sql => "/* refused by the pooler: transaction_state = refuse */ refused"u8;

    internal static void SendQuery(ServerConnection server, ErrorFields refusal)
    {
        FrontendMessages.WriteQuery(server.Connection!, Sql);
        Sent(server, Request.Query, new RefusedRequest(refusal, SqlState.SyntaxError));
    }

    internal static void SendParse(ServerConnection server, ErrorFields refusal)
    {
        FrontendMessages.WriteParse(server.Connection!, Name, [.. Sql, 0, 0, 0]);
        Sent(server, Request.Parse, new RefusedRequest(refusal, SqlState.SyntaxError));
    }

    /// <summary>Replaces a Bind or Describe with a Bind of a statement that no server has.</summary>
    internal static void SendBind(ServerConnection server, ErrorFields refusal)
    {
        FrontendMessages.WriteBind(server.Connection!, "", "PGBOUNCER_refused", [], [], []);
        Sent(server, Request.Bind, new RefusedRequest(refusal, SqlState.InvalidStatementName));
    }

    internal override bool WriteError(Connection client, Request failed, ReadOnlySpan<byte> body)
    {
        // The error may have another cause, such as a cancel request or a shutdown.
        if (ErrorFields.TryParse(body, out var said) && said!.SqlState != _expected)
            return Pass(client, body);
        BackendMessages.WriteErrorResponse(client, _refusal);
        return true;
    }

    private static void Sent(ServerConnection server, Request request, RefusedRequest rewording) =>
        server.Replies.Sent(new PendingRequest { Request = request, Rewording = rewording });
}
