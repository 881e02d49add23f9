using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>
/// dcp installed under the name pgbouncer, as a copy or a link, and started as PgBouncer would be.
/// </summary>
public sealed partial class PgBouncerNameTests(PostgresFixture postgres) : IDisposable
{
    private const string InitScript = "/etc/init.d/pgbouncer";

    private readonly SharedTempDirectory _files = new();
    private readonly int _port = Ports.Reserve();
    private int _pid;

    private string PgBouncerPath => _files["pgbouncer"];

    private string PidFile => _files["pgbouncer.pid"];

    public void Dispose()
    {
        if (_pid > 0 && Processes.IsAlive(_pid))
            Signals.Send(_pid, Signals.Kill);
        _files.Dispose();
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("hard link")]
    [InlineData("symbolic link")]
    public async Task Dcp_named_pgbouncer_starts_reloads_hands_over_and_stops(string installMethod)
    {
        await InstallAsync(installMethod);
        var configFile = await WriteConfigAsync();
        (await Tool.RunAsync(PgBouncerPath, ["-d", "-q", configFile])).EnsureSuccess();
        _pid = await ReadPidAsync();
        Assert.Equal("pgbouncer", (await ReadAsync($"/proc/{_pid}/comm")).Trim());
        await using (var client = await Connections.OpenAsync(_port, "app", Users.Trust))
        {
            Assert.Equal("1", await client.ScalarAsync("select 1"));

            (await Tool.RunAsync(PgBouncerPath, ["-R", "-d", configFile])).EnsureSuccess();
            await Processes.WaitForEndAsync(_pid);
            _pid = await ReadPidAsync();
            Assert.Equal("2", await client.ScalarAsync("select 2"));
        }

        // Under this name dcp has PgBouncer's columns, and --version matches SHOW VERSION.
        Assert.Equal(17, (await ConsoleAsync("SHOW POOLS")).Split('\n')[0].Split('|').Length);
        Assert.Equal(
            await ConsoleAsync("SHOW VERSION"),
            (await Tool.RunAsync(PgBouncerPath, ["--version"])).EnsureSuccess().Output.Trim()
        );

        Signals.Send(_pid, Signals.Int);
        await Processes.WaitForEndAsync(_pid);
        Assert.False(File.Exists(PidFile));
    }

    [Fact]
    public async Task Dcp_subcommands_work_under_the_name_pgbouncer()
    {
        await InstallAsync("copy");
        var configFile = await WriteConfigAsync();

        Assert.Contains(
            "0 errors",
            (await Tool.RunAsync(PgBouncerPath, ["check", configFile])).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(1, (await Tool.RunAsync(PgBouncerPath, ["--nonsense", configFile])).ExitCode);
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("hard link")]
    [InlineData("symbolic link")]
    public async Task The_packaged_init_script_starts_reloads_restarts_and_stops_dcp(string installMethod)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root starts services");
        await InstallAsync(installMethod);
        var script = PathVariableRegex()
            .Replace(await ReadAsync(InitScript), line => line.Groups[1].Value switch
                {
                    "DAEMON" => $"DAEMON={PgBouncerPath}",
                    "PIDDIR" => $"PIDDIR={_files.Path}",
                    _ => $"OPTS=\"-d {_files["pooler.ini"]}\"",
                });
        await WriteConfigAsync();

        await RunInitScriptAsync(script, "start");
        _pid = await ReadPidAsync();
        await RunInitScriptAsync(script, "status");
        await using (var client = await Connections.OpenAsync(_port, "app", Users.Trust))
        {
            Assert.Equal("1", await client.ScalarAsync("select 1"));
            await RunInitScriptAsync(script, "reload");
            await RunInitScriptAsync(script, "restart");
            Assert.Equal("2", await client.ScalarAsync("select 2"));
            await Processes.WaitForEndAsync(_pid);
            _pid = await ReadPidAsync();
        }

        await RunInitScriptAsync(script, "stop");
        Assert.False(Processes.IsAlive(_pid));
    }

    [GeneratedRegex("^(DAEMON|PIDDIR|OPTS)=.*$", RegexOptions.Multiline)]
    private static partial Regex PathVariableRegex();

    private static async Task RunInitScriptAsync(string script, string command) =>
        (await Tool.RunAsync("/bin/sh", ["-c", script, InitScript, command])).EnsureSuccess();

    private static Task<string> ReadAsync(string path) =>
        File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);

    private async Task InstallAsync(string installMethod)
    {
        await DcpBinary.GetPathAsync();
        var dcpPath = DcpBinary.CopyTo(_files.Path);
        if (installMethod == "copy")
            DcpBinary.Copy([dcpPath], PgBouncerPath);
        else if (installMethod == "hard link")
            (await Tool.RunAsync("ln", [dcpPath, PgBouncerPath])).EnsureSuccess();
        else
            File.CreateSymbolicLink(PgBouncerPath, dcpPath);
    }

    private async Task<string> WriteConfigAsync()
    {
        var config = PoolerConfig.For(postgres.Server, ("pidfile", PidFile), ("logfile", _files["pgbouncer.log"]));
        await config.WriteAsync(_files.Path, _port);
        return _files["pooler.ini"];
    }

    private async Task<string> ConsoleAsync(string command) =>
        (await Tool.PsqlAsync($"host=127.0.0.1 port={_port} dbname=pgbouncer user={Users.Admin}", command))
            .EnsureSuccess()
            .Output.Trim();

    private async Task<int> ReadPidAsync() => int.Parse(await ReadAsync(PidFile), CultureInfo.InvariantCulture);
}
