namespace Dcp.Server.Admin.Shows;

/// <summary>Clients and servers with the data in their buffers: all, or only those with data.</summary>
internal sealed class SocketsShow(string name, bool onlyActive) : Show(name, SocketColumns.WithBuffers)
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context)
    {
        var clients = await SocketRows.ReadClientsAsync(context.Host);
        var servers = await SocketRows.ReadServersAsync(context.Host);
        return from row in clients.Concat(servers)
            where row.HasBufferedData || !onlyActive
            // Clients in login belong to no pool, and come last.
            orderby row.IsLoggingIn, row.SortKey
            select row.GetCells(withBuffers: true);
    }
}
