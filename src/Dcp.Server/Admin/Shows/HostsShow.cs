namespace Dcp.Server.Admin.Shows;

/// <summary>Database servers whose connections are limited, and what each database has of them.</summary>
internal sealed class HostsShow()
    : Show(
        "HOSTS",
        "host = host shared by the databases",
        "limit:i = max_host_connections, or this node's share of a cluster-wide limit",
        "connections:i = open connections across all databases",
        "database = database name",
        "used:i = this database's open connections",
        "guaranteed:i = connections guaranteed to this database"
    )
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from host in call.Host.Catalog.Hosts.All
        from part in host.Parts.DefaultIfEmpty((Database: "", Connections: 0, Guaranteed: 0))
        orderby host.Name, part.Connections descending, part.Database
        select new string?[]
        {
            host.Name,
            Cell.Of(host.Budget.Limit),
            Cell.Of(host.Budget.Taken),
            part.Database.Length > 0 ? part.Database : null,
            Cell.Of(part.Connections),
            Cell.Of(part.Guaranteed),
        };
}
