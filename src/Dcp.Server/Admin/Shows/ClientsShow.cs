namespace Dcp.Server.Admin.Shows;

/// <summary>All clients that have logged in, including those of the console.</summary>
internal sealed class ClientsShow(string name)
    : Show(name, [.. SocketColumns.Standard, "pinned = why the client is pinned to its server connection, if it is"])
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context) =>
        from row in await SocketRows.ReadClientsAsync(context.Host)
        where !row.IsLoggingIn
        select (string?[])[.. row.GetCells(withBuffers: false), row.PinReason];
}
