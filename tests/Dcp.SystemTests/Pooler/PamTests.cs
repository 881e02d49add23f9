using System.Net;
using System.Net.Sockets;
using System.Text.RegularExpressions;
using Dcp.SystemTests.Support;
using Npgsql;

namespace Dcp.SystemTests.Pooler;

/// <summary>PAM logins with the system's library and pam-module.c, whose behavior depends on the user's name.</summary>
public sealed class PamTests(PostgresFixture postgres) : IDisposable
{
    private const string Password = "sesame";
    private const string AuthFailed = "password authentication failed";

    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Fact]
    public async Task One_helper_checks_logins_in_a_row_and_ends_when_it_is_idle()
    {
        await using var pooler = await StartAsync();
        Assert.Empty(Processes.GetChildren(pooler.Pid));

        foreach (var user in (string[])["erin", "destructor", "stdio", "signaled", "delayed", "jürgen"])
            Assert.Equal("1", await LogInAsync(pooler, user));
        var helper = Assert.Single(Processes.GetChildren(pooler.Pid));
        Assert.Equal(AuthFailed, await LogInAsync(pooler, "erin", "guess"));
        Assert.Equal(AuthFailed, await LogInAsync(pooler, "expired"));

        Assert.Equal([helper], Processes.GetChildren(pooler.Pid));
        var visible = Processes.GetCommandLine(helper) + await File.ReadAllTextAsync($"/proc/{helper}/environ");
        Assert.DoesNotContain(Password, visible, StringComparison.Ordinal);
        await Eventually.TrueAsync(() => Processes.GetChildren(pooler.Pid) is [], () => pooler.Log);
        Assert.Equal("1", await LogInAsync(pooler, "erin"));
    }

    [Theory]
    [InlineData("crash", "pam: the helper process was terminated by signal 9")]
    [InlineData("offline", "pam: Authentication service cannot retrieve authentication info")]
    public async Task A_failing_module_fails_only_its_own_login_and_is_reported(string user, string reason)
    {
        await using var pooler = await StartAsync();
        await using var client = await pooler.ConnectAsync("app", "erin", Password);

        Assert.Equal(AuthFailed, await LogInAsync(pooler, user));

        await pooler.WaitForLogAsync(reason);
        Assert.Contains(reason, await pooler.ReadProblemsAsync("login|PAM|"), StringComparison.Ordinal);
        Assert.Equal("1", await client.ScalarAsync("select 1"));
        Assert.Equal("1", await LogInAsync(pooler, "erin"));
        Assert.Equal("", await pooler.ReadProblemsAsync("login|"));
    }

    [Fact]
    public async Task A_killed_idle_helper_fails_no_login()
    {
        await using var pooler = await StartAsync();
        Assert.Equal("1", await LogInAsync(pooler, "erin"));

        Signals.Send(Assert.Single(Processes.GetChildren(pooler.Pid)), Signals.Kill);
        await Eventually.TrueAsync(() => Processes.GetChildren(pooler.Pid) is [], () => pooler.Log);

        Assert.Equal("1", await LogInAsync(pooler, "erin"));
    }

    [Fact]
    public async Task A_client_that_disconnects_ends_its_helper_and_the_module_s_programs()
    {
        await using var pooler = await StartAsync();
        using var client = await BeginLoginAsync(pooler, "wait-for-child");
        var helper = await WaitForChildAsync(pooler.Pid);
        var program = await WaitForChildAsync(helper);
        Assert.Equal("1", await LogInAsync(pooler, "erin"));

        client.Close();

        await Processes.WaitForEndAsync(helper);
        await Processes.WaitForEndAsync(program);
        await pooler.WaitForLogAsync("pam: the login ended before the modules had responded");
        Assert.Equal("", await pooler.ReadProblemsAsync("login|"));
    }

    [Fact]
    public async Task Client_login_timeout_ends_a_check()
    {
        await using var pooler = await StartAsync(await CreateConfigAsync(("client_login_timeout", 5)), command =>
            command
        );

        Assert.Contains("client_login_timeout", await LogInAsync(pooler, "wait"), StringComparison.Ordinal);

        await Eventually.TrueAsync(() => Processes.GetChildren(pooler.Pid) is [], () => pooler.Log);
        await pooler.WaitForProblemAsync("login|PAM|");
    }

    [Fact]
    public async Task Under_a_small_memory_limit_a_third_login_waits_for_a_helper_unless_its_client_disconnects()
    {
        await using var pooler = await StartAsync(await CreateConfigAsync(), command =>
            ["env", $"DOTNET_GCHeapHardLimit={128 << 20:x}", .. command]
        );
        using var first = await BeginLoginAsync(pooler, "wait");
        using var second = await BeginLoginAsync(pooler, "wait");
        await Eventually.TrueAsync(() => Processes.GetChildren(pooler.Pid).Length == 2, () => pooler.Log);

        var login = LogInAsync(pooler, "erin");
        using var impatient = await BeginLoginAsync(pooler, "wait-in-queue");
        await pooler.WaitForLogAsync("user=wait-in-queue");
        impatient.Close();
        await Eventually.TrueAsync(
            () => Regex.IsMatch(pooler.Log, "/wait-in-queue@.* closing because"),
            () => pooler.Log
        );

        Assert.Equal(2, Processes.GetChildren(pooler.Pid).Length);
        Assert.False(login.IsCompleted);
        first.Close();
        Assert.Equal("1", await login);
    }

    [Fact]
    public async Task The_delay_after_a_wrong_password_keeps_no_helper()
    {
        await using var pooler = await StartAsync(await CreateConfigAsync(), command =>
            ["env", $"DOTNET_GCHeapHardLimit={128 << 20:x}", .. command]
        );
        using var first = await BeginLoginAsync(pooler, "delayed", "guess");
        using var second = await BeginLoginAsync(pooler, "delayed", "guess");
        await Eventually.TrueAsync(() => Regex.Count(pooler.Log, "user=delayed") == 2, () => pooler.Log);

        Assert.Equal("1", await LogInAsync(pooler, "erin"));

        await Eventually.TrueAsync(() => Processes.GetChildren(pooler.Pid) is [], () => pooler.Log);
        Assert.DoesNotContain(AuthFailed, await pooler.StopAndReadLogAsync(), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_helper_of_a_supervised_pooler_has_none_of_its_sockets_and_ends_with_it()
    {
        await using var supervisor = await StartAsync(await CreateConfigAsync(), command => command, "supervise");
        var pooler = await WaitForChildAsync(supervisor.Pid);
        await using var other = await supervisor.ConnectAsync("app", "erin", Password);
        var helper = await WaitForChildAsync(pooler);

        Assert.NotEmpty(GetSockets(pooler));
        Assert.Empty(GetSockets(helper).Intersect(GetSockets(pooler)));

        using var client = await BeginLoginAsync(supervisor, "wait-for-child");
        var program = await WaitForChildAsync(helper);
        Signals.Send(pooler, Signals.Kill);
        await Processes.WaitForEndAsync(helper);
        Signals.Send(program, Signals.Kill);
    }

    [Fact]
    public async Task Helpers_run_the_pooler_s_own_executable_after_an_upgrade_has_replaced_it()
    {
        var binary = await DcpBinary.GetPathAsync();
        Assert.SkipWhen(File.Exists($"{binary}.dll"), "only the native executable is a single file");
        var copy = DcpBinary.CopyTo(_files.Path);
        await using var pooler = await StartAsync(await CreateConfigAsync(), command => [copy, .. command[1..]]);

        File.Delete(copy);
        File.CreateSymbolicLink(copy, "/bin/false");

        Assert.Equal("1", await LogInAsync(pooler, "erin"));
    }

    private static string[] GetSockets(int pid) =>
        [
            .. from path in Directory.GetFileSystemEntries($"/proc/{pid}/fd")
            let target = new FileInfo(path).LinkTarget ?? ""
            where target.StartsWith("socket:", StringComparison.Ordinal)
            select target,
        ];

    private static async Task<int> WaitForChildAsync(int pid) =>
        Assert.Single(
            await Eventually.MatchAsync(
                () => Task.FromResult(Processes.GetChildren(pid)),
                children => children is not []
            )
        );

    /// <summary>"1" for a login that succeeds, else the error.</summary>
    private static async Task<string?> LogInAsync(PoolerProcess pooler, string user, string password = Password)
    {
        try
        {
            await using var connection = await pooler.ConnectAsync("app", user, password);
            return await connection.ScalarAsync("select 1");
        }
        catch (PostgresException error)
        {
            return error.MessageText;
        }
    }

    private static async Task<TcpClient> BeginLoginAsync(PoolerProcess pooler, string user, string password = Password)
    {
        TcpClient socket = new();
        await socket.ConnectAsync(IPAddress.Loopback, pooler.Port);
        await socket.GetStream().WriteAsync(ExternalLoginTests.EncodeLogin(user, password));
        return socket;
    }

    private async Task<PoolerConfig> CreateConfigAsync(params (string, object)[] settings)
    {
        await File.WriteAllTextAsync(_files["hba"], "host app all all pam\nhost pgbouncer all all scram-sha-256\n");
        var config = PoolerConfig.For(
            postgres.Server,
            [("auth_type", "hba"), ("auth_hba_file", _files["hba"]), .. settings]
        );
        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname=app user={Users.Trust}";
        return config;
    }

    private async Task<PoolerProcess> StartAsync() => await StartAsync(await CreateConfigAsync(), command => command);

    /// <summary>Starts dcp with a /etc/pam.d of its own.</summary>
    private async Task<PoolerProcess> StartAsync(
        PoolerConfig config,
        Func<string[], string[]> wrapCommand,
        string verb = "serve"
    )
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        var source = Path.Combine(DcpBinary.Root, "tests", "Dcp.SystemTests", "Pooler", "pam-module.c");
        var module = _files["module.so"];
        string[] options = ["-Wall", "-Werror", "-shared", "-fPIC", source, "-l:libpam.so.0", "-o", module];
        (await Tool.RunAsync("gcc", options)).EnsureSuccess();
        await File.WriteAllTextAsync(_files["pgbouncer"], $"auth required {module}\naccount required {module}\n");
        const string script = """mount --bind "$0" /etc/pam.d && exec "$@" """;
        return await DcpProcess.StartWithCommandAsync(
            config,
            command => ["unshare", "-rm", "sh", "-c", script, _files.Path, .. wrapCommand(command)],
            verb: verb
        );
    }
}
