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
    private protected override IEnumerable<string?[]> Rows(ConsoleContext call) =>
        from host in call.Host.Registry.HostLimits.All
        from part in host.UsageByDatabase.DefaultIfEmpty((Database: "", Connections: 0, Guaranteed: 0))
        orderby host.Name, part.Connections descending, part.Database
        select new string?[]
        {
            host.Name,
            Cell.Format(host.Total.Max),
            Cell.Format(host.Total.Count),
            part.Database.Length > 0 ? part.Database : null,
            Cell.Format(part.Connections),
            Cell.Format(part.Guaranteed),
        };
}
