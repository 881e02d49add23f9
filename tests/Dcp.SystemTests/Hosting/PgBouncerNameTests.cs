using System.Globalization;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;

namespace Dcp.SystemTests.Hosting;

/// <summary>
/// dcp where PgBouncer's program was: a copy of that name, or a link, started by what comes with PgBouncer.
/// </summary>
public sealed partial class PgBouncerNameTests(PostgresFixture postgres) : IDisposable
{
    private const string InitScript = "/etc/init.d/pgbouncer";

    private readonly SharedTempDirectory _files = new();
    private readonly int _port = Ports.Reserve();
    private int _pid;

    private string Program => _files["pgbouncer"];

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
    public async Task Dcp_named_pgbouncer_starts_reloads_hands_over_and_stops(string mode)
    {
        await InstallAsync(mode);
        var file = await WriteAsync();
        (await Tool.RunAsync(Program, ["-d", "-q", file])).EnsureSuccess();
        _pid = await ReadPidAsync();
        Assert.Equal("pgbouncer", (await ReadAsync($"/proc/{_pid}/comm")).Trim());
        await using (var client = await Connections.OpenAsync(_port, "app", Users.Trust))
        {
            Assert.Equal("1", await client.ScalarAsync("select 1"));

            (await Tool.RunAsync(Program, ["-R", "-d", file])).EnsureSuccess();
            await Processes.WaitForEndAsync(_pid);
            _pid = await ReadPidAsync();
            Assert.Equal("2", await client.ScalarAsync("select 2"));
        }

        // By this name it has PgBouncer's columns. Its command line shows the version that its console does.
        Assert.Equal(17, (await ConsoleAsync("SHOW POOLS")).Split('\n')[0].Split('|').Length);
        Assert.Equal(
            await ConsoleAsync("SHOW VERSION"),
            (await Tool.RunAsync(Program, ["--version"])).EnsureSuccess().Output.Trim()
        );

        Signals.Send(_pid, Signals.Int);
        await Processes.WaitForEndAsync(_pid);
        Assert.False(File.Exists(PidFile));
    }

    [Fact]
    public async Task Verbs_of_dcp_are_understood_under_that_name_too()
    {
        await InstallAsync("copy");
        var file = await WriteAsync();

        Assert.Contains(
            "0 errors",
            (await Tool.RunAsync(Program, ["check", file])).EnsureSuccess().Output,
            StringComparison.Ordinal
        );
        Assert.Equal(1, (await Tool.RunAsync(Program, ["--nonsense", file])).ExitCode);
    }

    [Theory]
    [InlineData("copy")]
    [InlineData("hard link")]
    [InlineData("symbolic link")]
    public async Task The_distributions_init_script_does_all_that_it_does_with_PgBouncer(string mode)
    {
        Assert.SkipUnless(Environment.IsPrivilegedProcess, "only root starts services");
        await InstallAsync(mode);
        var script = PlaceRegex()
            .Replace(await ReadAsync(InitScript), line => line.Groups[1].Value switch
                {
                    "DAEMON" => $"DAEMON={Program}",
                    "PIDDIR" => $"PIDDIR={_files.Path}",
                    _ => $"OPTS=\"-d {_files["pooler.ini"]}\"",
                });
        await WriteAsync();

        await ServiceAsync(script, "start");
        _pid = await ReadPidAsync();
        await ServiceAsync(script, "status");
        await using (var client = await Connections.OpenAsync(_port, "app", Users.Trust))
        {
            Assert.Equal("1", await client.ScalarAsync("select 1"));
            await ServiceAsync(script, "reload");
            await ServiceAsync(script, "restart");
            Assert.Equal("2", await client.ScalarAsync("select 2"));
            await Processes.WaitForEndAsync(_pid);
            _pid = await ReadPidAsync();
        }

        await ServiceAsync(script, "stop");
        Assert.False(Processes.IsAlive(_pid));
    }

    [GeneratedRegex("^(DAEMON|PIDDIR|OPTS)=.*$", RegexOptions.Multiline)]
    private static partial Regex PlaceRegex();

    private static async Task ServiceAsync(string script, string command) =>
        (await Tool.RunAsync("/bin/sh", ["-c", script, InitScript, command])).EnsureSuccess();

    private static Task<string> ReadAsync(string path) =>
        File.ReadAllTextAsync(path, TestContext.Current.CancellationToken);

    private async Task InstallAsync(string mode)
    {
        await DcpBinary.PathAsync();
        var program = DcpBinary.CopyTo(_files.Path);
        if (mode == "copy")
            DcpBinary.Copy([program], Program);
        else if (mode == "hard link")
            (await Tool.RunAsync("ln", [program, Program])).EnsureSuccess();
        else
            File.CreateSymbolicLink(Program, program);
    }

    private async Task<string> WriteAsync()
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
