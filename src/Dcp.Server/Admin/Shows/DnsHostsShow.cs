using System.Net;

namespace Dcp.Server.Admin.Shows;

/// <summary>The host names whose addresses are remembered.</summary>
internal sealed class DnsHostsShow()
    : Show(
        "DNS_HOSTS",
        "hostname = host name",
        "ttl:int8 = seconds until the next lookup",
        "addrs = resolved addresses"
    )
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) =>
        from host in context.Host.Pools.Resolver.CachedNames
        orderby host.Name
        select new string?[]
        {
            host.Name,
            Cell.Format((long)host.Remaining.TotalSeconds),
            string.Join(
                ',',
                host.Addresses.Select(address => FormatAddress(address, context.Control.UsesPgBouncerColumns))
            ),
        };

    /// <summary>PgBouncer adds a port to each address, which is 0.</summary>
    private static string FormatAddress(IPAddress address, bool isPgBouncer) =>
        isPgBouncer ? new IPEndPoint(address, 0).ToString() : address.ToString();
}
