using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

public sealed class ListenAddressesTests
{
    private static readonly SocketException s_notAvailable = new((int)SocketError.AddressNotAvailable);

    [Fact]
    public void A_socket_without_its_directory_says_so() =>
        Assert.Equal(
            "directory /nonexistent does not exist",
            ListenAddresses.DescribeFailure(new UnixDomainSocketEndPoint("/nonexistent/.s.PGSQL.6432"), s_notAvailable)
        );

    [Fact]
    public void Any_other_address_has_the_systems_reason() =>
        Assert.Equal(
            s_notAvailable.Message,
            ListenAddresses.DescribeFailure(new IPEndPoint(IPAddress.Loopback, 6432), s_notAvailable)
        );

    [Fact]
    public async Task A_name_that_leads_nowhere_is_reported()
    {
        PoolerSettings settings = new()
        {
            ListenAddr = new NameList("no.such.host.invalid, 127.0.0.1"),
            ListenPort = 1,
        };
        List<string> warnings = [];

        var found = await ListenAddresses.GetEndPointsAsync(settings, new ListenFailures(false, false, warnings.Add));

        Assert.Equal([new IPEndPoint(IPAddress.Loopback, 1)], found);
        Assert.StartsWith("listen_addr \"no.such.host.invalid\": ", Assert.Single(warnings), StringComparison.Ordinal);
        await Assert.ThrowsAsync<SocketException>(() =>
            ListenAddresses.GetEndPointsAsync(settings, new ListenFailures(true, false, warnings.Add))
        );
    }

    [Fact]
    public async Task An_address_that_is_listed_twice_is_listened_on_once()
    {
        PoolerSettings settings = new() { ListenAddr = new NameList("127.0.0.1, 127.0.0.1"), ListenPort = 1 };
        List<string> warnings = [];

        Assert.Single(
            await ListenAddresses.GetEndPointsAsync(settings, new ListenFailures(false, false, warnings.Add))
        );

        Assert.Equal(["listen_addr \"127.0.0.1\": 127.0.0.1:1 is listed twice"], warnings);
    }

    [Fact]
    public void A_socket_that_is_in_use_cannot_be_skipped()
    {
        ListenFailures failures = new(false, false, _ => { });
        SocketException inUse = new((int)SocketError.AddressAlreadyInUse);

        failures.Add(new IPEndPoint(IPAddress.Loopback, 1), inUse);

        Assert.Throws<SocketException>(() => failures.Add(new UnixDomainSocketEndPoint("/tmp/.s.PGSQL.1"), inUse));
        Assert.Throws<SocketException>(failures.ThrowIfAny);
    }
}
