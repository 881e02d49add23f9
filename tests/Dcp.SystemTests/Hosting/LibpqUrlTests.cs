using Dcp.SystemTests.Support;
using Dcp.SystemTests.Versions;
using Dcp.Workload.Database;

namespace Dcp.SystemTests.Hosting;

/// <summary>Gives the same URL to psql and to dcp, and compares the connections that the database sees.</summary>
public sealed class LibpqUrlTests(LibpqUrlTests.Database database) : IClassFixture<LibpqUrlTests.Database>
{
    private const string Rejected = "rejected";

    private const string DescribeConnectionSql = """
        select concat_ws(' ', coalesce(version, 'plain'), client_dn, nullif(current_setting('work_mem'), '4MB'))
        from pg_stat_ssl where pid = pg_backend_pid()
        """;

    private static readonly string s_password = Uri.EscapeDataString(Users.Password);

    /// <param name="query">RIGHT and WRONG stand for CA files, and CLIENT for the parameters of a certificate.</param>
    [Theory]
    [InlineData("sslmode=disable&options=-c%20work_mem%3D7MB", "plain 7MB")]
    [InlineData("sslmode=allow&ssl=true", "TLSv1.3")]
    [InlineData("sslmode=require&sslrootcert=RIGHT&CLIENT&channel_binding=require", "TLSv1.3 /CN=client")]
    [InlineData("sslmode=require&sslrootcert=WRONG", Rejected)]
    [InlineData("sslmode=verify-full&sslrootcert=RIGHT&CLIENT&sslcertmode=disable", "TLSv1.3")]
    [InlineData("sslrootcert=system", Rejected)]
    [InlineData("ssl_max_protocol_version=TLSv1.2&channel_binding=disable&require_auth=scram-sha-256", "TLSv1.2")]
    [InlineData("sslmode=disable&channel_binding=require", Rejected)]
    [InlineData("channel_binding=require", Rejected, Users.Plain)]
    [InlineData("channel_binding=require", Rejected, Users.Trust)]
    [InlineData("require_auth=!md5", Rejected, Users.Md5)]
    [InlineData("", Rejected, Users.Scram, "PGSSLMODE=require PGSSLROOTCERT=WRONG")]
    [InlineData("sslmode=require", Rejected, Users.Scram, "HOME=DISTRUSTING")]
    public async Task Dcp_and_psql_make_the_same_connection_from_a_URL(
        string query,
        string expected,
        string user = Users.Scram,
        string variables = ""
    )
    {
        // Older versions lack some of the parameters.
        var psql = Path.Combine(PostgresVersions.GetProgramDirectory(18), "psql");
        var url =
            $"postgresql://{user}:{s_password}@127.0.0.1:{database.Server.Port}/app?{database.ExpandPlaceholders(query)}";
        var environment = database.ExpandPlaceholders(variables).Split(' ', StringSplitOptions.RemoveEmptyEntries);
        await using var pooler = await ServeAsync(url, environment);

        var direct = await Tool.RunAsync("env", [.. environment, psql, "-XAtw", url, "-c", DescribeConnectionSql]);
        var pooled = await Tool.PsqlAsync(
            pooler.Conninfo("app", user),
            DescribeConnectionSql,
            password: Users.Password
        );
        var adminResult = await Tool.RunAsync(
            "env",
            [.. environment, await DcpBinary.GetPathAsync(), "admin", url, "select"]
        );

        Assert.Equal((expected, expected), (Summarize(direct), Summarize(pooled)));
        Assert.True((expected == Rejected) == (adminResult.ExitCode != 0), adminResult.Error);

        static string Summarize(ToolResult result) => result.ExitCode == 0 ? result.Output.Trim() : Rejected;
    }

    [Fact]
    public async Task Each_connection_goes_to_the_first_host_that_answers()
    {
        await using var firstServer = await PostgresServer.StartAsync();
        var hosts = $"127.0.0.1:{firstServer.Port},127.0.0.1:{database.Server.Port}";
        var url = $"postgresql://{Users.Scram}:{s_password}@{hosts}/app";
        await using var pooler = await ServeAsync(url, [$"DCP_ADMIN_USERS={Users.Scram}"]);

        await AssertPortAsync(firstServer.Port);
        await AssertPortAsync(firstServer.Port);
        await firstServer.StopAsync();
        await AssertPortAsync(database.Server.Port);
        await firstServer.RestartAsync();
        await Eventually.TrueAsync(async () => await GetPooledPortAsync() == $"{firstServer.Port}");

        async Task AssertPortAsync(int port)
        {
            var direct = (await Tool.PsqlAsync(url, "show port")).Output.Trim();
            Assert.Equal(($"{port}", $"{port}"), (direct, await GetPooledPortAsync()));
        }

        async Task<string> GetPooledPortAsync()
        {
            await RunAsync("pgbouncer", "RECONNECT");
            return await RunAsync("app", "show port");
        }

        async Task<string> RunAsync(string name, string sql) =>
            (await Tool.PsqlAsync(pooler.Conninfo(name, Users.Scram), sql, password: Users.Password))
                .EnsureSuccess()
                .Output.Trim();
    }

    private static Task<PoolerProcess> ServeAsync(string url, string[] variables)
    {
        var port = Ports.Reserve();
        return DcpProcess.StartWithCommandAsync(
            new PoolerConfig(),
            command =>
                ["env", $"DCP_LISTEN_PORT={port}", "DCP_UNIX_SOCKET_DIR=", .. variables, command[0], "serve", url],
            port
        );
    }

    /// <summary>A PostgreSQL with TLS, which also accepts client certificates.</summary>
    public sealed class Database : IAsyncLifetime
    {
        private readonly CertificateFiles _rightCa = new();
        private readonly CertificateFiles _wrongCa = new();
        private string _clientCertParameters = "";

        public PostgresServer Server { get; private set; } = null!;

        private string DistrustingHome => Path.GetDirectoryName(_wrongCa.AuthorityPath)!;

        public async ValueTask InitializeAsync()
        {
            var settings = await _rightCa.IssueForServerAsync("database");
            settings["ssl_ca_file"] = _rightCa.AuthorityPath;
            Server = await PostgresServer.StartAsync(new PostgresOptions { Settings = settings });

            // psql accepts a key that its group can read if root owns it. dcp runs in that group.
            var (certificate, key) = _rightCa.Issue("client", ownerOnlyKey: true);
            if (UnixAccount.ForDatabase() is { } account)
            {
                (await Tool.RunAsync("chgrp", [$"{account.Gid}", key])).EnsureSuccess();
                File.SetUnixFileMode(key, UnixFileMode.UserRead | UnixFileMode.GroupRead);
            }

            _clientCertParameters = $"sslcert={certificate}&sslkey={key}";
            Directory.CreateDirectory($"{DistrustingHome}/.postgresql");
            File.Copy(_wrongCa.AuthorityPath, $"{DistrustingHome}/.postgresql/root.crt");
        }

        public string ExpandPlaceholders(string text) =>
            text.Replace("RIGHT", _rightCa.AuthorityPath, StringComparison.Ordinal)
                .Replace("WRONG", _wrongCa.AuthorityPath, StringComparison.Ordinal)
                .Replace("CLIENT", _clientCertParameters, StringComparison.Ordinal)
                .Replace("DISTRUSTING", DistrustingHome, StringComparison.Ordinal);

        public async ValueTask DisposeAsync()
        {
            await Server.DisposeAsync();
            _rightCa.Dispose();
            _wrongCa.Dispose();
        }
    }
}
