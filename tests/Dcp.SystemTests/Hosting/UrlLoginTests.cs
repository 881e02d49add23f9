using System.Security.Cryptography;
using Dcp.SystemTests.Demo;
using Dcp.SystemTests.Support;
using Dcp.SystemTests.Tls;

namespace Dcp.SystemTests.Hosting;

/// <summary>URLs without a password, with which psql logs in. Their first host is down.</summary>
public sealed class UrlLoginTests(TlsDatabase database) : IClassFixture<TlsDatabase>, IDisposable
{
    private readonly SharedTempDirectory _home = new();

    public void Dispose() => _home.Dispose();

    [Theory]
    [InlineData(Users.Trust, true)]
    [InlineData(Users.Scram, true)]
    [InlineData(TlsDatabase.CertificateUser, true)]
    [InlineData(Users.Md5, false)]
    public async Task The_check_and_the_workloads_log_in_exactly_if_psql_does(string user, bool logsIn)
    {
        WriteHome();
        var url = GetUrl(user);
        var dcp = await DcpBinary.GetPathAsync();

        var psql = await RunAsync("psql", "-Xw", url, "-c", "select");
        var check = await RunAsync(dcp, "check", "--ask", url);
        var workload = await RunAsync(
            dcp,
            "workload",
            "run",
            _home["one.sql"],
            "--uri",
            url,
            "-c",
            "1",
            "-i",
            "1",
            "--out",
            _home["runs"]
        );

        Assert.True(
            (psql.ExitCode, check.ExitCode, workload.ExitCode) == (logsIn ? (0, 0, 0) : (2, 1, 3)),
            $"{psql}\n{check}\n{workload}"
        );
        if (!logsIn)
            Assert.Contains(
                $"no password for {user}; set DCP_DATABASE_PASSWORD",
                check.Error,
                StringComparison.Ordinal
            );
    }

    [Fact]
    public async Task A_workload_names_the_key_that_it_cannot_load()
    {
        WriteHome();
        var url = $"{GetUrl(TlsDatabase.CertificateUser)}&sslkey={_home["one.sql"]}";

        var result = await RunAsync(await DcpBinary.GetPathAsync(), "workload", "init", "ledger", "--uri", url);

        Assert.Equal(3, result.ExitCode);
        Assert.Matches("cannot load .*postgresql.crt or .*one.sql", result.Error);
    }

    [Theory]
    [InlineData("serve")]
    [InlineData("check --ask")]
    [InlineData("workload init ledger --uri")]
    public async Task An_encrypted_default_key_gets_an_error_that_names_the_way_out(string command)
    {
        WriteHome();
        using var key = CertificateFiles.LoadSharedKey();
        PbeParameters encryption = new(PbeEncryptionAlgorithm.Aes256Cbc, HashAlgorithmName.SHA256, 2048);
        await File.WriteAllTextAsync(
            _home[".postgresql/postgresql.key"],
            key.ExportEncryptedPkcs8PrivateKeyPem("secret", encryption),
            TestContext.Current.CancellationToken
        );
        var (dcp, url) = (await DcpBinary.GetPathAsync(), GetUrl(Users.Scram));

        var result = await RunAsync([dcp, .. command.Split(' '), url]);

        Assert.NotEqual(0, result.ExitCode);
        Assert.Matches("postgresql.key.*encrypted.*add sslcertmode=disable", result.Error);
        (await RunAsync(dcp, "check", "--ask", $"{url}&sslcertmode=disable")).EnsureSuccess();
    }

    [Fact]
    public async Task Serve_lends_its_certificate_only_to_clients_with_the_chosen_password()
    {
        var (certificate, key) = database.Certificates.Issue(TlsDatabase.CertificateUser);
        var url = $"{GetUrl(TlsDatabase.CertificateUser)}&sslcert={certificate}&sslkey={key}&sslmode=require";
        var port = Ports.Reserve();

        var refusal = await RunAsync(await DcpBinary.GetPathAsync(), "serve", url);
        await using var pooler = await DcpProcess.StartWithCommandAsync(
            new PoolerConfig(),
            command =>
                [
                    "env",
                    $"DCP_LISTEN_PORT={port}",
                    "DCP_UNIX_SOCKET_DIR=",
                    "DCP_DATABASE_PASSWORD=chosen",
                    command[0],
                    "serve",
                    url,
                ],
            port
        );

        Assert.Matches("no user can log in.*DCP_DATABASE_PASSWORD.*DCP_AUTH_TYPE=trust", refusal.Error);
        var conninfo = pooler.Conninfo("app", TlsDatabase.CertificateUser);
        (await Tool.PsqlAsync(conninfo, "select", password: "chosen")).EnsureSuccess();
        Assert.Equal(2, (await Tool.PsqlAsync(conninfo, "select", password: "")).ExitCode);
    }

    [Fact]
    public async Task The_demo_gives_its_pooler_the_hosts_certificate_and_options_of_the_URL()
    {
        await using (var admin = await database.Server.ConnectAsync("app", Users.Admin))
            await admin.ExecuteAsync("create schema demo");
        var (certificate, key) = database.Certificates.Issue(TlsDatabase.CertificateUser, ownerOnlyKey: true);
        var url =
            $"{GetUrl(TlsDatabase.CertificateUser)}&sslrootcert={database.Certificates.AuthorityPath}"
            + $"&sslcert={Path.GetRelativePath(".", certificate)}&sslkey={key}&options=-csearch_path%3Ddemo";
        var size = "--connections 2 --steps 2 --workers 1 --rounds 1 --duration 1 --flights 200".Split(' ');

        await using var demo = await DemoRun.StartAsync(["--database", url, .. size]);

        await demo.WaitForOutputAsync("through dcp: 2 clients");
        demo.Signal(Signals.Term);
        await demo.WaitForExitAsync();
        await demo.AssertNothingLeftAsync();
    }

    private string GetUrl(string user) =>
        $"postgresql://{user}@127.0.0.1:{Ports.Reserve()},127.0.0.1:{database.Server.Port}/app?sslmode=verify-full";

    private Task<ToolResult> RunAsync(params string[] command) =>
        Tool.RunAsync(
            "env",
            [$"HOME={_home.Path}", $"DCP_LISTEN_PORT={Ports.Reserve()}", "DCP_UNIX_SOCKET_DIR=", .. command]
        );

    private void WriteHome()
    {
        var (certificate, key) = database.Certificates.Issue(TlsDatabase.CertificateUser, ownerOnlyKey: true);
        Directory.CreateDirectory(_home[".postgresql"]);
        File.Copy(certificate, _home[".postgresql/postgresql.crt"]);
        File.Copy(key, _home[".postgresql/postgresql.key"]);
        File.Copy(database.Certificates.AuthorityPath, _home[".postgresql/root.crt"]);
        File.WriteAllText(_home["one.sql"], "select 1;");
        File.WriteAllText(
            _home[".pgpass"],
            $"""
            db2.example:5432:*:reports:ab:cd
            db3.example:5432:reports
            ::1:5432:*:reports:secret
            127.0.0.1:{database.Server.Port}:app:{Users.Scram}:{Users.Password}
            """
        );
        File.SetUnixFileMode(_home[".pgpass"], UnixFileMode.UserRead);
    }
}
