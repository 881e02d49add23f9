using System.Net;

namespace Dcp.Server.Admin.Shows;

/// <summary>The host names whose addresses are remembered.</summary>
internal sealed class DnsHostsShow()
    : Show("DNS_HOSTS", "hostname = host name", "ttl:q = seconds until the next lookup", "addrs = resolved addresses")
{
    private protected override IEnumerable<string?[]> Rows(ConsoleCall call) =>
        from host in call.Host.Pools.Resolver.Known
        orderby host.Name
        select new string?[]
        {
            host.Name,
            Cell.Of((long)host.Left.TotalSeconds),
            string.Join(',', host.Addresses.Select(address => Text(address, call.Control.HasPeerColumns))),
        };

    /// <summary>PgBouncer adds a port to each address, which is 0.</summary>
    private static string Text(IPAddress address, bool isPeer) =>
        isPeer ? new IPEndPoint(address, 0).ToString() : address.ToString();
}
