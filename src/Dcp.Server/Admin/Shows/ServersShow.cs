namespace Dcp.Server.Admin.Shows;

/// <summary>All servers, including those that are logging in.</summary>
internal sealed class ServersShow() : Show("SERVERS", SocketColumns.Standard)
{
    internal override async ValueTask<IEnumerable<string?[]>> GetRowsAsync(ConsoleContext context) =>
        from row in await SocketRows.ReadServersAsync(context.Host)
        select row.GetCells(withBuffers: false);
}
