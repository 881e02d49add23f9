using System.Net;
using System.Net.Sockets;
using Dcp.Server.Config;
using Dcp.Server.Hosting;

namespace Dcp.Tests.Hosting;

public sealed class ListenAddressesTests
{
    private static readonly SocketException s_notAvailableError = new((int)SocketError.AddressNotAvailable);

    [Fact]
    public void A_Unix_socket_failure_names_the_missing_directory() =>
        Assert.Equal(
            "directory /nonexistent does not exist",
            ListenAddresses.DescribeFailure(
                new UnixDomainSocketEndPoint("/nonexistent/.s.PGSQL.6432"),
                s_notAvailableError
            )
        );

    [Fact]
    public void A_TCP_failure_has_the_system_s_message() =>
        Assert.Equal(
            s_notAvailableError.Message,
            ListenAddresses.DescribeFailure(new IPEndPoint(IPAddress.Loopback, 6432), s_notAvailableError)
        );

    [Fact]
    public async Task An_unresolvable_host_name_is_reported()
    {
        PoolerSettings settings = new()
        {
            ListenAddr = new NameList("no.such.host.invalid, 127.0.0.1"),
            ListenPort = 1,
        };
        List<string> warnings = [];

        var endPoints = await ListenAddresses.GetEndPointsAsync(
            settings,
            new ListenFailures(false, false, warnings.Add)
        );

        Assert.Equal([new IPEndPoint(IPAddress.Loopback, 1)], endPoints);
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
    public void A_Unix_socket_in_use_fails_at_once_but_a_TCP_port_does_not()
    {
        ListenFailures failures = new(false, false, _ => { });
        SocketException inUseError = new((int)SocketError.AddressAlreadyInUse);

        failures.Add(new IPEndPoint(IPAddress.Loopback, 1), inUseError);

        Assert.Throws<SocketException>(() => failures.Add(new UnixDomainSocketEndPoint("/tmp/.s.PGSQL.1"), inUseError));
        Assert.Throws<SocketException>(failures.ThrowIfAny);
    }
}
