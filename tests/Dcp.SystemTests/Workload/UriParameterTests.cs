using System.Net.Sockets;
using Dcp.SystemTests.Support;
using Dcp.Workload;
using Dcp.Workload.Connections;

namespace Dcp.SystemTests.Workload;

/// <summary>libpq's parameters that choose a host or detect its loss.</summary>
public sealed class UriParameterTests(PostgresFixture postgres)
{
    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    [Theory]
    [InlineData("", "1 2 1 8 10000")]
    [InlineData("&keepalives_idle=5&keepalives_interval=2&keepalives_count=3", "1 5 2 3 11000")]
    [InlineData("&tcp_user_timeout=0", "1 2 1 8 0")]
    [InlineData("&keepalives=0&host=db.invalid&hostaddr=127.0.0.1", "0 2 1 8 0")]
    public async Task The_socket_has_the_keepalives_of_the_URI(string parameters, string expected)
    {
        await using var connections = Create(FlightsFixture.GetUri(postgres.Port, "app") + parameters);
        await using var connection = await connections.OpenAsync(Cancellation);
        var socket = NpgsqlSocket.Get(connection.Connection);

        // Linux's TCP_KEEPIDLE, TCP_KEEPINTVL, TCP_KEEPCNT and TCP_USER_TIMEOUT.
        var isEnabled = socket.GetSocketOption(SocketOptionLevel.Socket, SocketOptionName.KeepAlive);
        Assert.Equal(expected, $"{isEnabled} {Read(4)} {Read(5)} {Read(6)} {Read(18)}");

        int Read(int option)
        {
            var value = new byte[sizeof(int)];
            socket.GetRawSocketOption((int)ProtocolType.Tcp, option, value);
            return BitConverter.ToInt32(value);
        }
    }

    [Fact]
    public async Task The_same_host_is_chosen_as_by_psql()
    {
        await using var primary = await PostgresServer.StartAsync(new() { Hba = PostgresOptions.HbaForStandbys });
        await using var standby = await primary.StartStandbyAsync();
        foreach (var (first, second) in new[] { (primary, standby), (standby, primary), (primary, primary) })
        {
            foreach (var kind in "any read-write read-only primary standby prefer-standby".Split(' '))
            {
                var uri =
                    $"postgresql://{Users.Trust}@127.0.0.1:{first.Port},127.0.0.1:{second.Port}/app"
                    + $"?target_session_attrs={kind}";
                var expected = await Tool.PsqlAsync(uri, "show port");
                await using var connections = Create(uri);
                if (expected.ExitCode != 0)
                {
                    await Assert.ThrowsAsync<Npgsql.NpgsqlException>(() => connections.OpenAsync(Cancellation));
                    continue;
                }

                await using var connection = await connections.OpenAsync(Cancellation);
                Assert.Equal(expected.Output.Trim(), $"{connection.Connection.Port}");
            }
        }
    }

    [Theory]
    [InlineData("init ledger --uri ")]
    [InlineData("run ledger -i 1 --uri ")]
    [InlineData("verify ledger --uri ")]
    [InlineData("fill --uri ")]
    public async Task An_ignored_parameter_draws_a_warning(string command)
    {
        var (_, uri) = await WorkloadDatabase.CreateAsync(postgres, "ledger");

        var result = await DcpProcess.RunAsync($"workload {command}{uri}&sslsni=0&keepalives=1".Split(' '));

        var destination = command.StartsWith("verify", StringComparison.Ordinal) ? "" : "dcp: writing to .*\n";
        Assert.Matches(
            $"^dcp: warning: [^ ]+: ignored URI parameters: sslsni\n{destination}$",
            result.EnsureSuccess().Error
        );
    }

    private static ConnectionFactory Create(string uri) => new(PostgresUri.Parse(uri), null, preparesStatements: false);
}
