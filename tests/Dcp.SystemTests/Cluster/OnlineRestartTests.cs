using System.Text.Json;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Cluster;

/// <summary><c>dcp cluster restart --online</c> on the lab's node that has the VIP, with TLS clients.</summary>
public sealed class OnlineRestartTests : IAsyncDisposable
{
    private const string EnableTls = """
        cd /etc/dcp
        openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=dcp -days 300 -keyout key -out crt
        sed -i "s:^pool_mode.*:&\nclient_tls_sslmode = allow\nclient_tls_key_file = $PWD/key\nclient_tls_cert_file = $PWD/crt:" dcp.ini
        dcp cluster push
        """;

    private const string PidFile = "/run/dcp/pid";
    private const string NewestPooler = "$(pgrep --newest --full -- '--[s]upervised')";

    private readonly List<NpgsqlConnection> _clients = [];
    private LabScope? _lab;
    private string _node = "";
    private int _port;

    private LabScope Lab => _lab!;

    private string OtherNode => _node == "ha1" ? "ha2" : "ha1";

    public async ValueTask DisposeAsync()
    {
        foreach (var client in _clients)
            await client.DisposeAsync();
        if (_lab is not null)
            await _lab.DisposeAsync();
    }

    [Fact]
    public async Task Clients_outlast_refused_failed_and_successful_restarts()
    {
        await StartLabAsync();
        var client = await ConnectAsync("set application_name = kept");
        var listener = await ConnectAsync("listen news");

        await AssertFailsAsync("listen_backlog = 77", 1, "cannot change listen_backlog; use 'dcp cluster restart'");
        await AssertFailsAsync("user = nobody", 1, "cannot change user; use 'dcp cluster restart'");
        await AssertFailsAsync("max_client_conn = many", 1, "would not start");
        await RunAsync("dcp admin PAUSE");
        AssertFailure(await RestartAsync(), 3, "cannot take over while paused");
        await RunAsync("dcp admin RESUME");

        var result = (await RestartAsync()).EnsureSuccess();

        Assert.Matches("(?s)still has 1 client.*RECONNECT", result.Output);
        await Lab.WaitForStatusAsync(OtherNode, status =>
            status.Contains("still has 1 client", StringComparison.Ordinal)
        );
        Assert.Equal("kept", await client.ScalarAsync("show application_name"));
        await client.ExecuteAsync("notify news");
        Assert.True(await listener.WaitAsync(TimeSpan.FromMinutes(1), TestContext.Current.CancellationToken));
        Assert.Equal(_node, (await Lab.GetVipHoldersAsync())["vip1"]);

        // The other node's push and lockout reach the new and the old process.
        await RunAsync(
            "sed -i 's/^max_client_conn.*/max_client_conn = 1234/' /etc/dcp/dcp.ini; dcp cluster push",
            OtherNode
        );
        await RunAsync("dcp admin SHOW CONFIG | grep 1234");
        await listener.ExecuteAsync("notify news");
        await RunAsync("dcp admin KILL_USER app CLUSTER", OtherNode);
        await Assert.ThrowsAnyAsync<NpgsqlException>(() => listener.ExecuteAsync("notify news"));
        await WaitForPoolersAsync(1);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_successor_may_crash_or_hang_and_a_stop_ends_all_processes()
    {
        await StartLabAsync(hasPidFile: true);
        var pinned = await ConnectAsync("create temp table work ()");
        var restart = await BeginHeldRestartAsync();
        AssertFailure(await RestartAsync(), 3, "another online restart is under way");
        await RunAsync($"kill -KILL {NewestPooler}");
        AssertFailure(await restart, 3, "the new process exited with code 137");
        AssertFailure(await await BeginHeldRestartAsync(), 3, "did not start within 30 s");
        await RunAsync($"rm {PidFile}");

        await pinned.ExecuteAsync("begin");
        (await RestartAsync()).EnsureSuccess();
        await RunAsync("! crm_mon -1 --output-as=xml | grep '<failure '");

        await RunAsync($"kill -KILL {NewestPooler}");
        await pinned.ExecuteAsync("commit");
        await ConnectAsync("listen news");
        await WaitForPoolersAsync(1);

        (await RestartAsync()).EnsureSuccess();
        await RunAsync($"crm_standby --node {_node} --update on");
        await WaitForPoolersAsync(0);
    }

    [Fact]
    [Trait("Category", "Slow")]
    public async Task A_move_drains_and_a_power_cut_fails_over_during_a_restart()
    {
        await StartLabAsync(hasPidFile: true);
        var client = await ConnectAsync("begin; create temp table work ()");
        var restart = await BeginHeldRestartAsync();
        var move = RunAsync("dcp cluster move vip1");
        await WaitForLogAsync("DRAIN");

        await RunAsync($": >{PidFile}");
        await WaitForLogAsync("DRAIN", count: 2);
        await client.ExecuteAsync("commit");
        await move;
        (await restart).EnsureSuccess();

        _node = OtherNode;
        restart = await BeginHeldRestartAsync();
        (await Lab.RunAsync("kill", _node)).EnsureSuccess();
        Assert.NotEqual(0, (await restart).ExitCode);
        await Lab.WaitUntilHealthyAsync();
        await ConnectAsync("select now()");
    }

    private async Task StartLabAsync(bool hasPidFile = false)
    {
        _lab = await LabScope.UpAsync();
        await Lab.WaitUntilHealthyAsync();
        await RunAsync(EnableTls, "ha1");
        if (hasPidFile)
        {
            await RunAsync(
                $"sed -i 's:^pool_mode.*:&\\npidfile = {PidFile}:' /etc/dcp/dcp.ini; dcp cluster push",
                "ha1"
            );
            foreach (var node in (string[])["ha1", "ha2"])
                await RunAsync("dcp cluster restart --force", node);
            await Lab.WaitUntilHealthyAsync();
        }

        _node = (await Lab.GetVipHoldersAsync())["vip1"];
        using var status = JsonDocument.Parse((await Lab.RunAsync("status", "--json")).Output);
        _port = new Uri(status.RootElement.GetProperty("connect").GetString()!).Port;
    }

    /// <summary>The new process gets the sockets, and then blocks until the pidfile, a pipe, has a writer.</summary>
    private async Task<Task<ToolResult>> BeginHeldRestartAsync()
    {
        await RunAsync($"rm {PidFile}; mkfifo {PidFile}; : >/var/log/dcp.log");
        var restart = RestartAsync();
        await WaitForLogAsync("TAKEOVER command");
        return restart;
    }

    private Task WaitForLogAsync(string text, int count = 1) =>
        RunAsync($"until [ $(grep -c '{text}' /var/log/dcp.log) -ge {count} ]; do sleep 0.1; done");

    private async Task AssertFailsAsync(string setting, int exitCode, string text)
    {
        await RunAsync($"cp /etc/dcp/dcp.ini /run/kept.ini; printf '\\n[pgbouncer]\\n{setting}\\n' >>/etc/dcp/dcp.ini");
        AssertFailure(await RestartAsync(), exitCode, text);
        await RunAsync("cp /run/kept.ini /etc/dcp/dcp.ini");
    }

    private static void AssertFailure(ToolResult result, int exitCode, string text)
    {
        Assert.Contains(text, result.Error, StringComparison.Ordinal);
        Assert.Equal(exitCode, result.ExitCode);
    }

    private Task<ToolResult> RestartAsync() => Lab.RunDcpAsync(_node, "cluster", "restart", "--online");

    private Task WaitForPoolersAsync(int count) =>
        RunAsync($"until [ $(pgrep --count --full -- '--[s]upervised') = {count} ]; do sleep 0.2; done");

    private async Task RunAsync(string script, string? node = null) =>
        (
            await Lab.ExecAsync(
                node ?? _node,
                "sh",
                "-ec",
                $"dcp() {{ \"$0\" \"$@\"; }}\n{script}",
                await DcpBinary.GetPathAsync()
            )
        ).EnsureSuccess();

    private async Task<NpgsqlConnection> ConnectAsync(string sql)
    {
        NpgsqlConnection client = new($"{Connections.GetConnectionString(_port, "app", "app")};SSL Mode=Require");
        _clients.Add(client);
        await client.OpenAsync(TestContext.Current.CancellationToken);
        await client.ExecuteAsync(sql);
        return client;
    }
}
