namespace Dcp.Server.Admin.Shows;

/// <summary>Database servers whose connections are limited, and each database's share of those connections.</summary>
internal sealed class HostsShow()
    : Show(
        "HOSTS",
        "host = host shared by the databases",
        "limit:int4 = max_host_connections, or this node's share of a cluster-wide limit",
        "connections:int4 = open connections across all databases",
        "database = database name",
        "used:int4 = this database's open connections",
        "guaranteed:int4 = connections guaranteed to this database"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from host in context.Host.Registry.HostLimits.All
        from usage in host.UsageByDatabase.DefaultIfEmpty((Database: "", Connections: 0, Guaranteed: 0))
        orderby host.Name, usage.Connections descending, usage.Database
        select new string?[]
        {
            host.Name,
            Cell.Format(host.TotalLimit.Max),
            Cell.Format(host.TotalLimit.Count),
            usage.Database.Length > 0 ? usage.Database : null,
            Cell.Format(usage.Connections),
            Cell.Format(usage.Guaranteed),
        };
}
