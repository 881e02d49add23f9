using System.Globalization;
using System.Text.Json;
using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Admin;

/// <summary><c>dcp admin</c> against a running dcp, and against PgBouncer, whose console dcp implements.</summary>
public sealed class AdminCommandTests(PostgresFixture postgres)
{
    [Fact]
    public async Task Table_CSV_and_JSON_output_show_the_same_data()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("default_pool_size", 3))
        );
        var uri = GetUri(pooler, Users.Admin);
        var table = (await DcpProcess.RunAsync(["admin", uri, "SHOW POOLS"])).EnsureSuccess().Lines;
        var csv = (await DcpProcess.RunAsync(["admin", uri, "--csv", "SHOW", "POOLS"]))
            .EnsureSuccess()
            .Output.Split("\r\n");
        var json = JsonElement.Parse(
            (await DcpProcess.RunAsync(["admin", "--json", uri, "show pools;"])).EnsureSuccess().Output
        );

        Assert.Matches("^database  +user  +cl_active", table[0]);
        Assert.StartsWith("database,user,cl_active,", csv[0], StringComparison.Ordinal);
        Assert.StartsWith("pgbouncer,pgbouncer,1,0,", csv[1], StringComparison.Ordinal);
        Assert.Equal(1, json[0].GetProperty("cl_active").GetInt32());
        Assert.Equal("pgbouncer", json[0].GetProperty("database").GetString());
    }

    [Fact]
    public async Task A_rejected_command_exits_with_code_1_and_an_unreachable_console_with_3()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"))
        );
        var uri = GetUri(pooler, Users.Admin);
        (int, string) rejected = GetExitCodeAndError(await DcpProcess.RunAsync(["admin", uri, "PAUSED", "my db"]));
        (int, string) wrongPassword = GetExitCodeAndError(
            await DcpProcess.RunAsync([
                "admin",
                uri.Replace(Users.Password, "wrong", StringComparison.Ordinal),
                "SHOW VERSION",
            ])
        );
        (int, string) unreachable = GetExitCodeAndError(
            await DcpProcess.RunAsync(["admin", $"host=127.0.0.1 port={Ports.Reserve()} user=x", "SHOW VERSION"])
        );
        var noTls = GetExitCodeAndError(
            await DcpProcess.RunAsync([
                "admin",
                $"{uri}&sslmode=require".Replace("sslmode=disable&", "", StringComparison.Ordinal),
                "SHOW VERSION",
            ])
        );

        Assert.Equal((1, "dcp: invalid command 'PAUSED \"my db\"', use SHOW HELP;\n"), rejected);
        Assert.Equal(
            (
                3,
                $"dcp: the console at 127.0.0.1:{pooler.Port} rejected user {Users.Admin}: SASL authentication failed\n"
            ),
            wrongPassword
        );
        Assert.Equal(3, unreachable.Item1);
        Assert.Contains("Connection refused", unreachable.Item2, StringComparison.Ordinal);
        Assert.Equal(3, noTls.Code);
        Assert.Contains(
            "the server does not support TLS, but sslmode=require requires it",
            noTls.Text,
            StringComparison.Ordinal
        );
    }

    [Theory]
    [InlineData("SHOW", "POOLS")]
    [InlineData]
    [InlineData("postgresql://admin@127.0.0.1")]
    [InlineData("host=127.0.0.1 nonsense=1", "SHOW VERSION")]
    [InlineData("--csv", "--json", "host=127.0.0.1", "SHOW VERSION")]
    public async Task An_invalid_command_line_exits_with_code_2_and_an_error(params string[] arguments)
    {
        var result = await DcpProcess.RunAsync(["admin", .. arguments]);

        Assert.Equal(2, result.ExitCode);
        Assert.NotEmpty(result.Error);
    }

    [Fact]
    public async Task The_config_option_connects_to_the_unix_socket_without_a_password()
    {
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"))
        );
        string[] command = ["admin", "--config", Path.Combine(pooler.Directory, "pooler.ini"), "SHOW", "VERSION"];
        var binary = await DcpBinary.GetPathAsync();
        var binaryCopy = Path.Combine(pooler.Directory, Path.GetFileName(binary));
        var result = UnixAccount.ForDatabase() is { } account
            ? await Tool.RunAsync(
                "setpriv",
                [
                    $"--reuid={account.Uid}",
                    $"--regid={account.Gid}",
                    "--clear-groups",
                    File.Exists(binaryCopy) ? binaryCopy : binary,
                    .. command,
                ]
            )
            : await Tool.RunAsync(binary, command);

        Assert.Matches(
            $@"^version\n-+\nPgBouncer [0-9.]+ \. {DcpProcess.VersionPattern}\n$",
            result.EnsureSuccess().Output
        );
    }

    [Fact]
    public async Task An_interrupted_pause_is_undone()
    {
        var database = await postgres.CreateDatabaseAsync();
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        await using var connection = await pooler.ConnectAsync(database);
        await connection.ExecuteAsync("begin");
        var adminCommand = $"'{await DcpBinary.GetPathAsync()}' admin '{GetUri(pooler, Users.Admin)}'";

        // Sends SIGINT twice, like timeout(1), which signals its child and then the process group. A late second signal
        // counts as a new interruption, so that attempt is repeated.
        for (var attempt = 0; ; attempt++)
        {
            var pause = await Tool.RunAsync(
                "bash",
                [
                    "-c",
                    $"""
                    set -m
                    {adminCommand} PAUSE & pid=$!
                    until {adminCommand} --csv SHOW STATE | grep -q paused,yes; do sleep 0.1; done
                    began=$EPOCHREALTIME
                    kill -INT $pid; sleep 0.02; kill -INT $pid
                    echo gap $(( (10#${"{EPOCHREALTIME/./}"} - 10#${"{began/./}"}) / 1000 ))
                    wait $pid
                    """,
                ]
            );
            var isDuplicateSignal =
                int.Parse(pause.Output.Split("gap ")[1].Split('\n')[0], CultureInfo.InvariantCulture) < 100;
            if (!isDuplicateSignal && attempt < 20)
            {
                await pooler.ConsoleAsync("RESUME");
                continue;
            }

            Assert.Equal(130, pause.ExitCode);
            var state = await DcpProcess.RunAsync(["admin", GetUri(pooler, Users.Admin), "--csv", "SHOW STATE"]);
            Assert.Contains("active,yes", state.EnsureSuccess().Output, StringComparison.Ordinal);
            break;
        }

        await connection.ExecuteAsync("commit");
    }

    [Fact]
    public async Task Shutdown_succeeds_when_the_process_exits()
    {
        await using var pooler = await DcpProcess.StartAsync(PoolerConfig.For(postgres.Server));
        (await DcpProcess.RunAsync(["admin", GetUri(pooler, Users.Admin), "SHUTDOWN"])).EnsureSuccess();

        Assert.Equal(0, await pooler.WaitForExitAsync());
    }

    [Fact]
    public async Task Admin_works_with_PgBouncer_s_console()
    {
        await using var pooler = await PgBouncerProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("auth_type", "scram-sha-256"))
        );
        var version = await DcpProcess.RunAsync(["admin", GetUri(pooler, Users.Admin), "SHOW VERSION"]);

        Assert.Contains("PgBouncer", version.EnsureSuccess().Output, StringComparison.Ordinal);
    }

    private static string GetUri(PoolerProcess pooler, string user) =>
        $"postgresql://{user}:{Users.Password}@127.0.0.1:{pooler.Port}/?sslmode=disable&connect_timeout=60";

    private static (int Code, string Text) GetExitCodeAndError(ToolResult result) => (result.ExitCode, result.Error);
}
