namespace Dcp.Server.Admin.Shows;

/// <summary>The zones whose serial number is checked. dcp checks none.</summary>
internal sealed class DnsZonesShow() : Show("DNS_ZONES", "zonename", "serial:int8", "count:int4")
{
    private protected override IEnumerable<string?[]> GetRows(ConsoleContext context) => [];
}
