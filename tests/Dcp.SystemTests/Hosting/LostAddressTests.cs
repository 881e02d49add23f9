using System.Globalization;
using System.Net;
using System.Net.Sockets;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>Listen addresses that are unavailable for a time.</summary>
public sealed class LostAddressTests(PostgresFixture postgres)
{
    [Theory]
    [InlineData("listen_addr", "127.0.0.1", "warning")]
    [InlineData("bind", "127.0.0.1", "warning")]
    [InlineData("bind", "203.0.113.202", "critical")]
    public async Task A_missing_address_is_critical_unless_dcp_listens_on_another_of_its_name(
        string key,
        string otherAddress,
        string severity
    )
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using PrivateHosts hosts = new();
        hosts.Set("203.0.113.201 pooler.example", $"{otherAddress} pooler.example");
        var config = PoolerConfig.For(postgres.Server);
        if (key == "listen_addr")
            config.Settings[key] = "pooler.example";
        else
            config.ExtraSections =
                $"[frontend in]\nbind = pooler.example:{Ports.Reserve()}\nserver one = 127.0.0.1:{postgres.Port}\n";
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command => hosts.Wrap(command));

        // The problem is judged again with each attempt, which the count shows.
        var rows = await Eventually.MatchAsync(
            () => pooler.ReadProblemsAsync("listen|"),
            text => text.Split('|') is [_, _, _, _, not "1", ..],
            () => pooler.Log
        );
        Assert.Contains($"|{severity}|", rows, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_further_port_in_use_at_startup_is_bound_once_it_is_free()
    {
        var (port, webPort) = (Ports.Reserve(), Ports.Reserve());
        var blockers = Array.ConvertAll([port, webPort], taken => new TcpListener(IPAddress.Loopback, taken));
        Array.ForEach(blockers, blocker => blocker.Start());
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections =
            $"[frontend in]\nbind = 127.0.0.1:{port}\nserver one = 127.0.0.1:{postgres.Port}\n"
            + $"[web]\nlisten = 127.0.0.1:{webPort}\n";
        await using var pooler = await DcpProcess.StartAsync(config);
        await pooler.WaitForLogAsync(
            $"cannot listen on 127.0.0.1:{port}: Address already in use; retrying every second"
        );
        await pooler.WaitForLogAsync($"[web]: cannot listen on 127.0.0.1:{webPort}: ");
        Assert.Contains(
            $"listen|127.0.0.1:{port}|",
            (await pooler.ConsoleAsync("SHOW PROBLEMS")).Output,
            StringComparison.Ordinal
        );

        Array.ForEach(blockers, blocker => blocker.Dispose());
        await pooler.WaitForLogAsync($"127.0.0.1:{webPort} (web)");
        await pooler.WaitForLogAsync($"listening on 127.0.0.1:{port}");
        await pooler.WaitForEndOfProblemAsync("listen|");

        await using var client = await Connections.OpenAsync(port, "app", Users.Trust, Users.Password);
        Assert.Equal("1", await client.ScalarAsync("select 1"));
    }

    [Theory]
    [InlineData("serve")]
    [InlineData("supervise")]
    public async Task A_deleted_Unix_socket_file_is_recreated(string verb)
    {
        using SharedTempDirectory files = new();
        var frontendPath = files["in"];
        var config = PoolerConfig.For(postgres.Server);
        config.ExtraSections = $"[frontend in]\nbind = {frontendPath}\nserver one = 127.0.0.1:{postgres.Port}\n";
        await using var pooler = await DcpProcess.StartWithCommandAsync(config, command => command, verb: verb);
        var path = Path.Combine(pooler.Directory, $".s.PGSQL.{pooler.Port}");

        foreach (var file in (string[])[path, frontendPath])
        {
            File.Delete(file);
            await pooler.WaitForLogAsync($"{file} was deleted");
            await Eventually.TrueAsync(() => File.Exists(file));
        }

        Assert.Equal("1", await QueryAsync(pooler));
        using (Socket client = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
            await client.ConnectAsync(
                new UnixDomainSocketEndPoint(frontendPath),
                TestContext.Current.CancellationToken
            );
        if (verb != "supervise")
            return;

        // The restarted process must get the socket that its predecessor recreated.
        var startCount = pooler.Log.Split("process up").Length;
        Signals.Send(FindChildPid(pooler.Pid), Signals.Kill);
        await Eventually.TrueAsync(() => pooler.Log.Split("process up").Length > startCount, () => pooler.Log);
        Assert.Equal("1", await QueryAsync(pooler));
    }

    [Fact]
    public async Task Stale_files_of_another_user_block_neither_start_nor_shutdown()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can leave files for another user");
        using SharedTempDirectory files = new();
        var port = Ports.Reserve();
        var (socketPath, pidFile) = (files[$".s.PGSQL.{port}"], files["dcp.pid"]);
        using (Socket staleSocket = new(AddressFamily.Unix, SocketType.Stream, ProtocolType.Unspecified))
        {
            staleSocket.Bind(new UnixDomainSocketEndPoint(files["bound"]));
            File.Move(files["bound"], socketPath);
        }

        await File.WriteAllTextAsync(pidFile, "", TestContext.Current.CancellationToken);
        File.SetUnixFileMode(socketPath, (UnixFileMode)0b110_110_110);
        File.SetUnixFileMode(pidFile, (UnixFileMode)0b110_110_110);
        File.SetUnixFileMode(files.Path, (UnixFileMode)0b111_101_101);
        await using var pooler = await DcpProcess.StartAsync(
            PoolerConfig.For(postgres.Server, ("unix_socket_dir", files.Path), ("pidfile", pidFile)),
            port
        );

        Assert.Contains(
            $"cannot listen on {socketPath}: Permission denied; retrying",
            pooler.Log,
            StringComparison.Ordinal
        );
        Assert.NotEqual(0, new FileInfo(pidFile).Length);
        Assert.Equal(0, await pooler.StopAsync());
        Assert.Equal(0, new FileInfo(pidFile).Length);
    }

    private static async Task<string> QueryAsync(PoolerProcess pooler) =>
        (await Tool.PsqlAsync($"host={pooler.Directory} port={pooler.Port} dbname=app user={Users.Trust}", "select 1"))
            .EnsureSuccess()
            .Output.Trim();

    /// <summary>Searches all threads, because the kernel lists a child under the thread that started it.</summary>
    private static int FindChildPid(int pid) =>
        Directory
            .GetDirectories($"/proc/{pid}/task")
            .SelectMany(thread => File.ReadAllText(Path.Combine(thread, "children")).Split(' '))
            .Where(child => child.Length > 0)
            .Select(child => int.Parse(child, CultureInfo.InvariantCulture))
            .Single();
}
