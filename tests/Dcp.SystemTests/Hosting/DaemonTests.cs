using System.Globalization;
using Dcp.SystemTests.Support;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Hosting;

/// <summary>Starts dcp as service files and init scripts do: <c>-d</c>, <c>-u</c>, a pidfile.</summary>
[Trait("Category", "Smoke")]
public sealed class DaemonTests(PostgresFixture postgres) : IDisposable
{
    private readonly SharedTempDirectory _files = new();
    private readonly int _port = Ports.Reserve();
    private int _pid;

    private string PidFile => _files["pooler.pid"];

    private string LogFile => _files["pooler.log"];

    public void Dispose()
    {
        if (_pid > 0)
            Signals.Send(_pid, Signals.Kill);
        _files.Dispose();
    }

    [Fact]
    public async Task A_daemon_is_up_and_detached_when_the_command_returns()
    {
        var configFile = await WriteConfigAsync();

        // The command's output only ends after every process has closed it.
        var result = await RunAsync("serve", "-d", configFile);
        result.EnsureSuccess();
        _pid = await ReadPidAsync();

        await using (var client = await Connections.OpenAsync(_port, "app", Users.Trust))
            Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.Equal($"{_pid}", File.ReadAllText($"/proc/{_pid}/stat").Split(' ')[5]);
        Assert.Equal("/dev/null", File.ResolveLinkTarget($"/proc/{_pid}/fd/1", false)?.FullName);
        Assert.Contains(
            "process up",
            await File.ReadAllTextAsync(LogFile, TestContext.Current.CancellationToken),
            StringComparison.Ordinal
        );

        var secondStart = await RunAsync("serve", "-d", configFile);
        Assert.NotEqual(0, secondStart.ExitCode);
        Assert.Contains($"process {_pid} is still running", secondStart.Error, StringComparison.Ordinal);
        await StopAsync();
        Assert.False(File.Exists(PidFile));
    }

    [Fact]
    public async Task A_daemon_can_take_over_from_a_daemon()
    {
        var configFile = await WriteConfigAsync();
        (await RunAsync("serve", "-d", configFile)).EnsureSuccess();
        var oldPid = _pid = await ReadPidAsync();
        await using var client = await Connections.OpenAsync(_port, "app", Users.Trust);
        Assert.Equal("1", await client.ScalarAsync("select 1"));

        (await RunAsync("serve", "-d", "-R", configFile)).EnsureSuccess();
        await Processes.WaitForEndAsync(oldPid);
        _pid = await ReadPidAsync();
        Assert.NotEqual(oldPid, _pid);
        Assert.Equal("2", await client.ScalarAsync("select 2"));
        await StopAsync();
    }

    [Fact]
    public async Task Warnings_about_the_configuration_appear_once()
    {
        var result = await RunAsync("serve", "-d", await WriteConfigAsync(("max_client_conn", 0)));
        result.EnsureSuccess();
        _pid = await ReadPidAsync();
        Assert.Single(result.Error.Split('\n'), line =>
            line.Contains("max_client_conn is 0", StringComparison.Ordinal)
        );
        await StopAsync();
    }

    [Fact]
    public async Task The_daemon_option_requires_a_pidfile()
    {
        var result = await RunAsync("serve", "-d", await WriteConfigAsync(("pidfile", "")));
        Assert.Equal(1, result.ExitCode);
        Assert.Contains("-d requires pidfile", result.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_stale_pidfile_does_not_prevent_a_start()
    {
        await File.WriteAllTextAsync(PidFile, "4194304\n", TestContext.Current.CancellationToken);
        (await RunAsync("serve", "-d", await WriteConfigAsync())).EnsureSuccess();
        _pid = await ReadPidAsync();
        Assert.InRange(_pid, 1, 4194303);
        await StopAsync();
    }

    [Theory]
    [InlineData("hidepid=1")]
    [InlineData("hidepid=2")]
    public async Task A_stale_pidfile_may_name_a_process_that_dcp_cannot_inspect(string mountOption)
    {
        string[] isolation = ["--pid", "--fork", "--mount-proc"];
        Assert.SkipUnless(
            (await Tool.RunAsync("unshare", [.. isolation, "true"])).ExitCode == 0,
            "Namespaces need root."
        );

        // Process 1 is root's shell. Its exit also ends the daemon.
        await File.WriteAllTextAsync(PidFile, "1\n", TestContext.Current.CancellationToken);
        var script = $"mount -o remount,{mountOption} /proc && \"$0\" serve -d \"$1\"; exit $?";
        var configFile = await WriteConfigAsync(("user", UnixAccount.ForDatabase()!.Name));

        var result = await Tool.RunAsync(
            "unshare",
            [.. isolation, "sh", "-c", script, await GetBinaryAsync(), configFile]
        );

        result.EnsureSuccess();
        Assert.NotEqual(1, await ReadPidAsync());
    }

    [Fact]
    public async Task Started_as_root_dcp_changes_to_the_configured_user()
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root can change to another user");
        var account = UnixAccount.ForDatabase()!;
        foreach (
            var command in (string[][])
                [
                    ["serve", "-d", "-u", account.Name, await WriteConfigAsync()],
                    ["serve", "-d", await WriteConfigAsync(("user", account.Name))],
                ]
        )
        {
            (await RunAsync(command)).EnsureSuccess();
            _pid = await ReadPidAsync();
            var status = await File.ReadAllLinesAsync($"/proc/{_pid}/status", TestContext.Current.CancellationToken);
            Assert.Contains(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Uid:\t{account.Uid}\t{account.Uid}\t{account.Uid}\t{account.Uid}"
                ),
                status
            );
            Assert.Contains(
                string.Create(
                    CultureInfo.InvariantCulture,
                    $"Gid:\t{account.Gid}\t{account.Gid}\t{account.Gid}\t{account.Gid}"
                ),
                status
            );
            await using (var client = await Connections.OpenAsync(_port, "app", Users.Trust))
                Assert.Equal("1", await client.ScalarAsync("select 1"));
            await StopAsync();
            File.Delete(LogFile);
        }

        var unknownUserStart = await RunAsync("serve", "-u", "nobody-of-that-name", await WriteConfigAsync());
        Assert.NotEqual(0, unknownUserStart.ExitCode);
        Assert.Contains("no such operating system user", unknownUserStart.Error, StringComparison.Ordinal);
    }

    private async Task<ToolResult> RunAsync(params string[] arguments) =>
        await Tool.RunAsync(await GetBinaryAsync(), arguments);

    /// <summary>Returns a copy of dcp if the unprivileged account cannot reach the binary.</summary>
    private async Task<string> GetBinaryAsync()
    {
        var binary = await DcpBinary.GetPathAsync();
        if (Accounts.CanReach(UnixAccount.ForDatabase(), binary))
            return binary;
        var copy = _files[Path.GetFileName(binary)];
        return File.Exists(copy) ? copy : DcpBinary.CopyTo(_files.Path);
    }

    private async Task<string> WriteConfigAsync(params (string, object)[] extraSettings)
    {
        var config = PoolerConfig.For(postgres.Server, [("pidfile", PidFile), ("logfile", LogFile), .. extraSettings]);
        await config.WriteAsync(_files.Path, _port);
        return _files["pooler.ini"];
    }

    private async Task<int> ReadPidAsync() =>
        int.Parse(
            await File.ReadAllTextAsync(PidFile, TestContext.Current.CancellationToken),
            CultureInfo.InvariantCulture
        );

    private async Task StopAsync()
    {
        Signals.Send(_pid, Signals.Int);
        await Processes.WaitForEndAsync(_pid);
        _pid = 0;
    }
}
