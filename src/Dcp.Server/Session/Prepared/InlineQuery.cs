using Dcp.Net;
using Dcp.Server.Pools;
using Dcp.Server.Sql;
using Dcp.Wire;

namespace Dcp.Server.Session;

/// <summary>
/// One of dcp's own statements, within a client's batch. It and its portal have a name, so that the
/// client's unnamed ones remain. The client sees only its errors.
/// </summary>
internal class InlineQuery(ServerConnection server) : ResponseRewriter
{
    private const string Name = "PGBOUNCER_inline";

    private static ReadOnlySpan<byte> NameBytes => "PGBOUNCER_inline"u8;

    internal void Run(string sql)
    {
        OpenPortal(sql);
        Fetch(0);
        ClosePortal();
    }

    internal override bool WriteError(Connection client, RequestKind failedRequest, ReadOnlySpan<byte> body)
    {
        // The client's batch cannot be saved, but later ones can.
        if (ErrorFields.TryParse(body, out var error) && error!.SqlState == SqlState.InsufficientPrivilege)
            server.Pool.RefusesSetConfig |= error.Message.Contains("set_config", StringComparison.Ordinal);

        return ForwardError(client, body);
    }

    /// <summary>SET LOCAL warns outside of a transaction block, although it lasts for the batch.</summary>
    internal override bool ShouldHide(BackendCode code, ReadOnlySpan<byte> body) => code == BackendCode.NoticeResponse;

    /// <summary>The SQL expressions for the present values of these settings.</summary>
    protected static string FormatCurrentValues(IEnumerable<string> names) =>
        string.Join(',', names.Select(name => $"pg_catalog.current_setting({Quote.Literal(name)})"));

    protected void OpenPortal(string sql)
    {
        // A canceled batch may have left the statement.
        Close(ObjectKind.Statement);
        FrontendMessages.WriteParse(server.Connection!, Name, sql);
        RecordSent(RequestKind.Parse);
        FrontendMessages.WriteBind(server.Connection!, Name, Name, [], [], []);
        RecordSent(RequestKind.Bind);
        Close(ObjectKind.Statement);
    }

    protected void Fetch(int rowCount)
    {
        FrontendMessages.WriteExecute(server.Connection!, NameBytes, rowCount);
        RecordSent(RequestKind.Execute);
    }

    protected void ClosePortal() => Close(ObjectKind.Portal);

    private void Close(ObjectKind kind)
    {
        FrontendMessages.WriteClose(server.Connection!, kind, NameBytes);
        RecordSent(RequestKind.Close);
    }

    private void RecordSent(RequestKind request) =>
        server.Replies.OnSent(
            new PendingRequest
            {
                Kind = request,
                IsInternal = true,
                ResponseRewriter = this,
            }
        );
}
