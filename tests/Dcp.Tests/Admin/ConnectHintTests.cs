using System.Net;
using System.Net.Sockets;
using Dcp.Server.Admin;
using Dcp.Tests.Config;

namespace Dcp.Tests.Admin;

public sealed class ConnectHintTests
{
    private const string TwoDatabases = "[databases]\nshop = host=a\napp = host=a\n";

    [Theory]
    [InlineData(TwoDatabases, "0.0.0.0", "psql -h 127.0.0.1 -p 6432 -U USER shop")]
    [InlineData(TwoDatabases, "10.0.0.5", "psql -h 10.0.0.5 -p 6432 -U USER shop")]
    [InlineData(TwoDatabases, "::", "psql -h localhost -p 6432 -U USER shop")]
    [InlineData(TwoDatabases, null, "psql -h /tmp -p 6432 -U USER shop")]
    [InlineData(TwoDatabases + "[pgbouncer]\nunix_socket_dir = @dcp\n", null, "psql -h @dcp -p 6432 -U USER shop")]
    [InlineData("[databases]\n* = host=a\n", "127.0.0.1", "psql -h 127.0.0.1 -p 6432 -U USER DATABASE")]
    [InlineData("[databases]\n\"a b\" = host=a\n", "127.0.0.1", "psql -h 127.0.0.1 -p 6432 -U USER 'a b'")]
    [InlineData("[pgbouncer]\nlisten_port = 6432\n", "127.0.0.1", null)]
    public void The_psql_hint_names_the_first_configured_database(string configText, string? address, string? expected)
    {
        var config = ConfigText.Load(configText).Config!;
        UnixDomainSocketEndPoint socket = new("/tmp/.s.PGSQL.6432");

        Assert.Equal(
            expected,
            ConnectHint.FormatCommand(
                config,
                address is null ? [socket] : [socket, new IPEndPoint(IPAddress.Parse(address), 6432)]
            )
        );
    }

    [Fact]
    public void Without_a_listening_address_there_is_no_command() =>
        Assert.Null(ConnectHint.FormatCommand(ConfigText.Load(TwoDatabases).Config!, []));
}
