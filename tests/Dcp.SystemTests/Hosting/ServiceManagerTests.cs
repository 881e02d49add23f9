using System.Globalization;
using System.Net.Sockets;
using System.Text;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>dcp as a systemd service: inherited sockets, and status notifications.</summary>
public sealed class ServiceManagerTests(PostgresFixture postgres) : IDisposable
{
    /// <summary>
    /// Opens the sockets as systemd would, then executes the program. Arguments: port, path, command.
    /// </summary>
    private const string ActivationScript = """
        import os, socket, sys
        port, path, command = int(sys.argv[1]), sys.argv[2], sys.argv[3:]
        tcp = socket.socket()
        tcp.bind(("127.0.0.1", port))
        unix = socket.socket(socket.AF_UNIX)
        unix.bind(path)
        for number, one in ((10, tcp), (11, unix)):
            one.listen(64)
            os.dup2(one.fileno(), number)
        for number in (3, 4):
            os.dup2(number + 7, number)
        os.environ["LISTEN_PID"] = str(os.getpid())
        os.environ["LISTEN_FDS"] = "2"
        os.execvp(command[0], command)
        """;

    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("io_uring")]
    [InlineData("sockets")]
    public async Task Sockets_of_the_service_manager_replace_the_configured_ones(string transport)
    {
        Prerequisites.RequireProgram("python3");
        var port = Ports.Reserve();
        var socketPath = _files["activated"];

        // The file's addresses are ignored with inherited sockets.
        var config = PoolerConfig.For(
            postgres.Server,
            ("transport", transport),
            ("listen_addr", "192.0.2.1"),
            ("unix_socket_dir", _files["no such directory"])
        );
        await using var pooler = await DcpProcess.StartWithCommandAsync(
            config,
            command => ["/usr/bin/python3", "-c", ActivationScript, $"{port}", socketPath, .. command],
            port
        );
        await using (var client = await pooler.ConnectAsync())
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        var socketLink = _files[$".s.PGSQL.{port}"];
        File.CreateSymbolicLink(socketLink, socketPath);
        Assert.Equal(
            "2",
            (await Tool.PsqlAsync($"host={_files.Path} port={port} dbname=app user={Users.Trust}", "select 2"))
                .EnsureSuccess()
                .Output.Trim()
        );

        Assert.Equal(0, await pooler.StopAsync(Signals.Int));
        Assert.True(File.Exists(socketPath), "the socket's file is the service manager's");
    }

    [Fact]
    public async Task The_service_manager_s_sockets_survive_a_takeover()
    {
        Prerequisites.RequireProgram("python3");
        var port = Ports.Reserve();
        var socketPath = _files[$".s.PGSQL.{port}"];
        var config = PoolerConfig.For(postgres.Server, ("listen_addr", "192.0.2.1"), ("unix_socket_dir", _files.Path));
        await using var oldPooler = await DcpProcess.StartWithCommandAsync(
            config,
            command => ["/usr/bin/python3", "-c", ActivationScript, $"{port}", socketPath, .. command],
            port
        );
        await oldPooler.WaitForLogAsync("process up");
        await using var successor = await DcpProcess.TakeOverAsync(config, oldPooler);
        Assert.Equal(0, await oldPooler.WaitForExitAsync());

        await using (var client = await successor.ConnectAsync())
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.Equal(0, await successor.StopAsync(Signals.Int));
        Assert.True(File.Exists(socketPath), "the socket's file is the service manager's");
    }

    [Fact]
    public async Task The_service_manager_is_notified_of_start_reload_and_end()
    {
        var socketPath = _files["notify"];
        using Socket socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(socketPath));
        File.SetUnixFileMode(socketPath, (UnixFileMode)0b110_110_110);
        await using var pooler = await DcpProcess.StartWithCommandAsync(PoolerConfig.For(postgres.Server), command =>
            ["env", $"NOTIFY_SOCKET={socketPath}", .. command]
        );

        Assert.Equal("READY=1", await ReceiveNotificationAsync(socket));
        pooler.Signal(Signals.Hup);
        var reloadLines = (await ReceiveNotificationAsync(socket)).Split('\n');
        Assert.Equal("RELOADING=1", reloadLines[0]);
        Assert.True(long.Parse(reloadLines[1]["MONOTONIC_USEC=".Length..], CultureInfo.InvariantCulture) > 0);
        Assert.Equal("READY=1", await ReceiveNotificationAsync(socket));
        pooler.Signal(Signals.Int);
        Assert.Equal("STOPPING=1", await ReceiveNotificationAsync(socket));
        Assert.Equal(0, await pooler.WaitForExitAsync());
    }

    [Fact]
    public async Task A_process_that_takes_over_reports_itself_as_MAINPID_and_the_old_one_stops_silently()
    {
        var socketPath = _files["notify"];
        using Socket socket = new(AddressFamily.Unix, SocketType.Dgram, ProtocolType.Unspecified);
        socket.Bind(new UnixDomainSocketEndPoint(socketPath));
        File.SetUnixFileMode(socketPath, (UnixFileMode)0b110_110_110);
        var config = PoolerConfig.For(postgres.Server, ("unix_socket_dir", _files.Path));
        await using var oldPooler = await DcpProcess.StartWithCommandAsync(config, command =>
            ["env", $"NOTIFY_SOCKET={socketPath}", .. command]
        );
        Assert.Equal("READY=1", await ReceiveNotificationAsync(socket));
        await using var listener = await oldPooler.ConnectAsync();
        await listener.ExecuteAsync("listen news");

        await using var successor = await DcpProcess.StartWithCommandAsync(
            config,
            command => ["env", $"NOTIFY_SOCKET={socketPath}", .. command, "-R"],
            oldPooler.Port
        );
        Assert.Equal($"READY=1\nMAINPID={successor.Pid}", await ReceiveNotificationAsync(socket));
        await successor.WaitForLogAsync("takeover: accepting clients");
        Assert.Equal(0, await oldPooler.StopAsync(Signals.Term));
        Assert.Equal(0, socket.Available);
    }

    private static async Task<string> ReceiveNotificationAsync(Socket socket)
    {
        var buffer = new byte[1000];
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(TestContext.Current.CancellationToken);
        timeout.CancelAfter(TimeSpan.FromMinutes(2));
        return Encoding.UTF8.GetString(buffer, 0, await socket.ReceiveAsync(buffer, timeout.Token));
    }
}
