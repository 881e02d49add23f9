using System.Text.RegularExpressions;
using Dcp.Server.Session;
using Dcp.Wire;

namespace Dcp.Tests.Admin;

public sealed class ConsoleSessionTests
{
    [Fact]
    public async Task The_login_response_has_the_parameters_that_drivers_need()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var loginResponse = harness.Connect().LoginResponse;

        Assert.Equal("RSSSSSSSKZ", loginResponse.MessageTypes);
        Assert.Matches(@"^\d+\.\d+\.\d+/bouncer$", loginResponse.Parameters["server_version"]);
        Assert.Equal("UTF8", loginResponse.Parameters["client_encoding"]);
        Assert.Equal("UTF8", loginResponse.Parameters["server_encoding"]);
        Assert.Equal("ISO", loginResponse.Parameters["DateStyle"]);
        Assert.Equal("GMT", loginResponse.Parameters["TimeZone"]);
        Assert.Equal("on", loginResponse.Parameters["standard_conforming_strings"]);
        Assert.Equal("on", loginResponse.Parameters["is_superuser"]);
        Assert.Equal(8, loginResponse.CancelKey.Length);
    }

    [Fact]
    public async Task The_login_reports_the_same_version_as_SHOW_VERSION()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect();

        var version = Assert.Single(client.QueryShowColumn("VERSION", "version"));
        Assert.Matches(
            $@"^PgBouncer {Regex.Escape(client.LoginResponse.Parameters["server_version"].Split('/')[0])} \. dcp \d+\.\d+\.\d+$",
            version
        );
    }

    [Theory]
    [InlineData("Netdata, pg_exporter, Datadog", @"\d+\.\d+\.\d+", @"^1\.\d+\.\d+$")]
    [InlineData("pgwatch2", @"\d+\.+\d+", @"^1\.\d+$")]
    [InlineData("words", @"(?<=^PgBouncer )\S+", @"^1\.\d+\.\d+$")]
    [InlineData("pgbouncer_fdw, which wants a number between dots", @"(?<=^\D*\d+\.\d+\.)[^.]+", @"^\d+ *$")]
    public async Task Monitoring_finds_the_version_of_PgBouncer(string tool, string pattern, string expected)
    {
        await using var harness = await PoolerHarness.StartAsync();
        var version = Assert.Single(harness.Connect().QueryShowColumn("VERSION", "version"));

        Assert.True(Regex.IsMatch(Regex.Match(version!, pattern).Value, expected), $"{tool}: {version}");
    }

    [Fact]
    public async Task An_error_leaves_the_session_usable()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect();

        var reply = client.Query("SELECT * FROM t");
        Assert.Equal("EZ", reply.MessageTypes);
        Assert.Equal(("ERROR", "08P01"), (reply.Error!.Severity, reply.Error.SqlState));
        Assert.Equal("invalid command 'SELECT * FROM t', use SHOW HELP;", reply.Error.Message);
        Assert.Equal("TDCZ", client.Query("SHOW VERSION").MessageTypes);
    }

    [Theory]
    [InlineData("SHOW")]
    [InlineData("SHOW nothing")]
    [InlineData("FROBNICATE")]
    [InlineData("RELOAD now")]
    [InlineData("SHUTDOWN gently")]
    [InlineData("SET verbose")]
    [InlineData("")]
    public async Task The_error_for_an_unknown_command_quotes_it(string query)
    {
        await using var harness = await PoolerHarness.StartAsync();

        Assert.Equal($"invalid command '{query}', use SHOW HELP;", harness.Connect().Query(query).Error!.Message);
    }

    [Fact]
    public async Task SELECT_works_like_SHOW()
    {
        await using var harness = await PoolerHarness.StartAsync();

        Assert.Equal(["version"], harness.Connect().Query("SELECT version").Columns);
    }

    [Fact]
    public async Task The_extended_protocol_gets_an_error_and_a_disconnect()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect();

        client.Send(output => FrontendMessages.WriteParse(output, "", "SHOW POOLS"));
        var reply = client.Read();
        Assert.Equal("extended query protocol not supported by admin console", reply.Error!.Message);
        Assert.Equal("ERROR", reply.Error.Severity);
        Assert.True(client.Peer.InputEnded);
    }

    [Fact]
    public async Task An_oversized_message_is_rejected_at_its_header()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect();

        client.Peer.Write([(byte)'Q', 0x3F, 0xFF, 0xFF, 0xFF, (byte)'x']);
        Assert.Equal("08P01", client.Read().Error!.SqlState);
        Assert.True(client.Peer.InputEnded);
    }

    [Fact]
    public async Task Pipelined_queries_are_answered_in_order()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect();

        client.Send(output =>
        {
            FrontendMessages.WriteQuery(output, "SHOW VERSION");
            FrontendMessages.WriteQuery(output, "SHOW nothing");
            FrontendMessages.WriteQuery(output, "SHOW CLIENTS");
            FrontendMessages.WriteTerminate(output);
        });
        Assert.Equal("TDCZEZTDCZ", client.Read().MessageTypes);
        Assert.True(client.Peer.InputEnded);
        Assert.Equal(0, harness.Pooler.Host.ClientCount);
    }

    [Fact]
    public async Task Responses_do_not_depend_on_how_the_bytes_arrive()
    {
        for (var seed = 1; seed <= 50; seed++)
        {
            await using var harness = await PoolerHarness.StartAsync(reactors: 2, seed: seed);
            var client = harness.Connect();
            harness.Connect("a", "app");

            Assert.Equal("TDDCZ", client.Query("SHOW POOLS").MessageTypes);
            Assert.Equal("TDDCZ", client.Query("SHOW CLIENTS").MessageTypes);
            Assert.Equal("TDCZ", client.Query("SHOW SERVERS").MessageTypes);
            Assert.Equal("EZ", client.Query("SHOW nothing").MessageTypes);
        }
    }

    [Fact]
    public async Task A_client_on_the_Unix_socket_is_listed_with_its_process_id()
    {
        await using var harness = await PoolerHarness.StartAsync();
        harness.Transport.PeerCredentials = (ProcessOwner.UserId, 99);

        var client = harness.Connect("pgbouncer", unix: true);
        var clients = client.Query("SHOW CLIENTS");
        Assert.Equal(("unix", "6432", "99"), (clients[0, "addr"], clients[0, "port"], clients[0, "remote_pid"]));
    }

    [Fact]
    public async Task SET_by_a_driver_is_ignored_with_a_notice()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect("watcher");

        var reply = client.Query("SET client_encoding TO 'LATIN1'");
        Assert.Equal(("NCZ", "SET ignored", "SET"), (reply.MessageTypes, reply.Notice!.Message, reply.Tag));
        Assert.Equal("UTF-8", client.Query("SHOW client_encoding")[0, "client_encoding"]);
    }

    [Fact]
    public async Task SHOW_HELP_responds_with_a_notice()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var reply = harness.Connect("watcher").Query("SHOW HELP");

        Assert.Equal(("NCZ", "Console usage", "SHOW"), (reply.MessageTypes, reply.Notice!.Message, reply.Tag));
        Assert.Contains("\tSHOW HELP|CONFIG", reply.Notice.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task RESUME_ends_SUSPEND_and_a_second_RESUME_fails()
    {
        await using var harness = await PoolerHarness.StartAsync();
        var client = harness.Connect();

        Assert.Null(client.Query("SUSPEND").Error);
        Assert.Equal("already suspended/paused", client.Query("PAUSE").Error!.Message);
        Assert.Null(client.Query("RESUME").Error);
        Assert.Equal("pooler is not paused/suspended", client.Query("RESUME").Error!.Message);
    }

    [Fact]
    public async Task The_login_timeout_does_not_apply_after_the_login()
    {
        await using var harness = await PoolerHarness.StartAsync("client_login_timeout = 1");
        var client = harness.Connect();

        Assert.Equal("", client.AdvanceAndRead(TimeSpan.FromMinutes(5)).MessageTypes);
        Assert.Equal("SHOW", client.Query("SHOW VERSION").Tag);
    }
}
