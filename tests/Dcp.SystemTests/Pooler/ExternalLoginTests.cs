using System.Buffers;
using System.Buffers.Binary;
using System.Net;
using System.Net.Sockets;
using System.Security.Cryptography.X509Certificates;
using System.Text;
using Dcp.SystemTests.Support;
using Dcp.Tests.Session;
using Dcp.Wire;

namespace Dcp.SystemTests.Pooler;

/// <summary>LDAP and PAM logins through a running pooler.</summary>
public sealed class ExternalLoginTests(PostgresFixture postgres) : IDisposable
{
    private const string AuthFailed = "password authentication failed";
    private const string LdapFailed = "LDAP authentication failed";

    private readonly SharedTempDirectory _files = new();

    public void Dispose() => _files.Dispose();

    [Theory]
    [InlineData("ldapprefix=\"uid=\" ldapsuffix=\",dc=x\"")]
    [InlineData("ldapbasedn=\"dc=x\"")]
    public async Task LDAP_decides_the_login(string ldapOptions)
    {
        await using FakeLdapServer ldapServer = new();
        await using var pooler = await DcpProcess.StartAsync(
            CreateConfig(
                ("auth_type", "ldap"),
                ("auth_ldap_options", $"ldapserver=127.0.0.1 ldapport={ldapServer.Port} {ldapOptions}")
            )
        );

        Assert.Equal("1", await LogInAsync(pooler, "erin", "sesame"));
        Assert.Equal(AuthFailed, await LogInAsync(pooler, "erin", "guess"));
        Assert.Equal(AuthFailed, await LogInAsync(pooler, "erin", ""));
    }

    [Fact]
    public async Task SHOW_FDS_shows_an_LDAP_password_to_no_administrator()
    {
        await using FakeLdapServer ldapServer = new();
        var config = CreateLdapConfig($"ldapserver=127.0.0.1 ldapport={ldapServer.Port} ldapbasedn=\"dc=x\"");
        await using var pooler = await DcpProcess.StartAsync(config);
        await using var client = await pooler.ConnectAsync("app", "erin", "sesame");

        var rows = (await pooler.ConsoleAsync("SHOW FDS")).EnsureSuccess().Output;
        Assert.Contains("|client|erin|", rows, StringComparison.Ordinal);
        Assert.DoesNotContain("sesame", rows, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_outage_of_the_directory_is_named_and_ends_with_the_next_login()
    {
        var port = Ports.Reserve();
        await using var pooler = await DcpProcess.StartAsync(
            CreateLdapConfig($"ldapserver=127.0.0.1 ldapport={port} ldapbasedn=dc=x")
        );

        for (var i = 0; i < 6; i++)
            Assert.Equal(LdapFailed, await LogInAsync(pooler, i % 2 == 0 ? "erin" : "unknown", "sesame"));

        var reason = $"ldap: 127.0.0.1:{port}: Connection refused";
        await pooler.WaitForLogAsync(reason);
        var problem = Assert.Single((await pooler.ReadProblemsAsync("login|")).Split('\n'));
        Assert.Contains($"directory 127.0.0.1 cannot check passwords: {reason}", problem, StringComparison.Ordinal);
        Assert.Contains("critical", problem, StringComparison.Ordinal);
        await using FakeLdapServer ldapServer = new(port);
        Assert.Equal("1", await LogInAsync(pooler, "erin", "sesame"));
        Assert.Equal("", await pooler.ReadProblemsAsync("login|"));
    }

    [Fact]
    public async Task A_login_reaches_the_second_address_of_a_name_whose_first_one_is_silent()
    {
        await PrivateHosts.SkipIfUnavailableAsync();
        using PrivateHosts hosts = new();
        hosts.Set("127.0.0.1 corp.test", "127.0.0.2 corp.test");
        var port = Ports.Reserve();
        using TcpListener silent = new(IPAddress.Loopback, port);
        silent.Start();
        await using FakeLdapServer ldapServer = new(port, "127.0.0.2");
        await using var pooler = await DcpProcess.StartWithCommandAsync(
            CreateLdapConfig($"ldapserver=corp.test ldapport={port} ldapbasedn=dc=x"),
            command => hosts.Wrap(command)
        );

        Assert.Equal("1", await LogInAsync(pooler, "erin", "sesame"));

        var warning = $"directory server corp.test (127.0.0.1:{port}) does not respond";
        await pooler.WaitForLogAsync(warning);
        Assert.Contains(warning, await pooler.ReadProblemsAsync("login|"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("TLS_CACERTDIR", "1")]
    [InlineData("TLS_CACERT", LdapFailed)]
    public async Task Only_TLS_CACERT_replaces_the_system_s_authorities(string setting, string expected)
    {
        using CertificateFiles system = new();
        using CertificateFiles other = new();
        var (certificatePath, keyPath) = system.Issue("localhost");
        using var certificate = X509Certificate2.CreateFromPemFile(certificatePath, keyPath);
        await using FakeLdapServer ldapServer = new() { Certificate = certificate };
        var unrelated = other.Write("unrelated.crt", await File.ReadAllTextAsync(other.Issue("unrelated").Certificate));
        Directory.CreateDirectory(_files["certs"]);
        File.Copy(unrelated, _files["certs/unrelated.crt"]);
        var path = setting == "TLS_CACERT" ? unrelated : _files["certs"];
        await File.WriteAllTextAsync(_files["ldap.conf"], $"{setting} {path}");

        await using var pooler = await DcpProcess.StartWithCommandAsync(
            CreateLdapConfig($"ldapurl=ldaps://localhost:{ldapServer.Port}/dc=x"),
            command => ["env", $"SSL_CERT_FILE={system.AuthorityPath}", $"LDAPCONF={_files["ldap.conf"]}", .. command]
        );

        Assert.Equal(expected, await LogInAsync(pooler, "erin", "sesame"));
    }

    [Fact]
    public async Task A_rule_with_options_of_both_modes_admits_no_user()
    {
        await using FakeLdapServer ldapServer = new();
        await using var pooler = await DcpProcess.StartAsync(
            CreateLdapConfig(
                $"ldapserver=127.0.0.1 ldapport={ldapServer.Port} ldapprefix=uid= ldapsuffix=\",dc=x\" "
                    + "ldapsearchfilter=(ou=dba)"
            )
        );

        Assert.Equal(LdapFailed, await LogInAsync(pooler, "erin", "sesame"));

        Assert.Empty(ldapServer.BoundNames);
        Assert.Contains("cannot use ldapprefix", await pooler.ReadProblemsAsync("login|"), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("pam_permit", "1")]
    [InlineData("pam_deny", AuthFailed)]
    public async Task PAM_decides_the_login(string module, string expected)
    {
        string[] namespaceArgs = ["--map-root-user", "--mount"];
        Assert.SkipUnless(
            (await Tool.RunAsync("unshare", [.. namespaceArgs, "true"])).ExitCode == 0,
            "no mount namespace can be made here"
        );
        await File.WriteAllTextAsync(
            _files["pgbouncer"],
            $"auth required {module}.so\naccount required pam_permit.so\n",
            TestContext.Current.CancellationToken
        );
        await using var pooler = await DcpProcess.StartWithCommandAsync(CreateConfig(("auth_type", "pam")), command =>
            [
                "unshare",
                .. namespaceArgs,
                "sh",
                "-c",
                $"mount --bind {Path.GetDirectoryName(_files["pgbouncer"])} /etc/pam.d && exec \"$0\" \"$@\"",
                .. command,
            ]
        );

        Assert.Equal(expected, await LogInAsync(pooler, "erin", "any"));
        Assert.Equal(AuthFailed, await LogInAsync(pooler, "erin", ""));
    }

    /// <summary>A startup packet, and the password that dcp will ask for.</summary>
    internal static ReadOnlyMemory<byte> EncodeLogin(string user, string password)
    {
        ArrayBufferWriter<byte> output = new();
        FrontendMessages.WriteStartupMessage(
            output,
            StartupCode.Protocol30,
            [new("user", user), new("database", "app")]
        );
        output.Write<byte>([(byte)'p', 0, 0, 0, (byte)(password.Length + 5), .. Encoding.UTF8.GetBytes(password), 0]);
        return output.WrittenMemory;
    }

    /// <summary>Clients of the database log in by LDAP, and the console's by SCRAM.</summary>
    private PoolerConfig CreateLdapConfig(string options, params (string, object)[] settings)
    {
        File.WriteAllText(
            _files["hba.conf"],
            $"host app all all ldap {options}\nhost pgbouncer all all scram-sha-256\n"
        );
        return CreateConfig([("auth_type", "hba"), ("auth_hba_file", _files["hba.conf"]), .. settings]);
    }

    private PoolerConfig CreateConfig(params (string, object)[] settings)
    {
        var config = PoolerConfig.For(postgres.Server, settings);
        config.Databases["app"] = $"host=127.0.0.1 port={postgres.Port} dbname=app user={Users.Trust}";
        return config;
    }

    /// <summary>"1" for a login that succeeds, else the error. The driver would not send an empty password.</summary>
    private static async Task<string> LogInAsync(PoolerProcess pooler, string user, string password)
    {
        using TcpClient socket = new();
        await socket.ConnectAsync(IPAddress.Loopback, pooler.Port, TestContext.Current.CancellationToken);
        var stream = socket.GetStream();
        await stream.WriteAsync(EncodeLogin(user, password), TestContext.Current.CancellationToken);
        while (true)
        {
            var header = new byte[5];
            await stream.ReadExactlyAsync(header, TestContext.Current.CancellationToken);
            var body = new byte[BinaryPrimitives.ReadInt32BigEndian(header.AsSpan(1)) - 4];
            await stream.ReadExactlyAsync(body, TestContext.Current.CancellationToken);
            if (header[0] == 'Z')
                return "1";
            if (header[0] == 'E')
                return Encoding.UTF8.GetString(body).Split('\0').First(field => field.StartsWith('M'))[1..];
        }
    }
}
